/**
 * Runs a fencing test scenario with n1 as the DC, and returns the log. Example scenario lines:
 *
 *     device ipmi level 1 retries 2 verify action off delay n2 5s from n3 n1
 *     device hand manual | device dog watchdog
 *     ipmi fails: why | ipmi fails on n1: why | ipmi works | ipmi takes 5s
 *     reboot n2: because | off n2: because        fencing is needed from now on
 *     operator off n2                             an administrator's request
 *     n2 is wanted no more | n3 is lost | n2 is silent for 10s | watchdog of n2 30s
 *     run 20s
 */
import {
  type Event,
  type FenceDeviceConfig,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { describeEvent } from "../../../../src/views/status/mod.ts";
import {
  device,
  fails,
  FencingSimulation,
  need,
  type ScriptedResult,
  works,
} from "./fencing_simulation.ts";

/**
 * How a simulated fence device behaves. `fails` maps a calling node to the error that it gets.
 * `takes` is the duration of each call.
 */
interface Behaviour {
  readonly fails: Readonly<Record<string, string>>;
  readonly takes: Millis;
}

const HEALTHY: Behaviour = { fails: {}, takes: 1000 };
const EVERYWHERE = "";

export function runFencingScript(lines: readonly string[]): string {
  const devices = lines.filter((line) => line.startsWith("device ")).map(readDevice);
  const behaviours = new Map<string, Behaviour>();
  const cluster = new FencingSimulation(devices, (operation, by): ScriptedResult => {
    const behaviour = behaviours.get(operation.device.name) ?? HEALTHY;
    const why = behaviour.fails[by] ?? behaviour.fails[EVERYWHERE];
    if (why !== undefined) return fails(why, behaviour.takes);
    const answer = works(operation, by);
    return answer && { ...answer, after: behaviour.takes };
  });
  for (const line of lines) {
    if (!line.startsWith("device ")) runLine(cluster, behaviours, line);
  }
  return cluster.events.map(formatEvent).join("");
}

function readDevice(line: string): FenceDeviceConfig {
  const [, name = "", ...words] = line.split(" ");
  let read = device(name);
  for (let at = 0; at < words.length; at += 1) {
    const [word, next = "", after = ""] = words.slice(at, at + 3);
    if (word === "level") read = { ...read, level: Number(next) };
    if (word === "retries") read = { ...read, retries: Number(next) };
    if (word === "verify") read = { ...read, verify: true };
    if (word === "action") read = { ...read, action: next === "off" ? "off" : "reboot" };
    if (word === "manual" || word === "watchdog") read = { ...read, agent: { kind: word } };
    if (word === "delay") read = { ...read, delay: { ...read.delay, [next]: seconds(after) } };
    if (word === "from") {
      read = { ...read, from: words.slice(at + 1).filter(isNode) };
    }
  }
  return read;
}

const isNode = (word: string): word is NodeName => /^n\d$/.test(word);
const seconds = (text: string): Millis => parseFloat(text) * 1000;

function runLine(
  cluster: FencingSimulation,
  behaviours: Map<string, Behaviour>,
  line: string,
): void {
  const found = LINES.flatMap(([pattern, act]) => {
    const words = pattern.exec(line);
    return words === null ? [] : [() => act(cluster, behaviours, ...words.slice(1))];
  });
  if (found.length !== 1) throw new Error(`cannot read: ${line}`);
  found[0]?.();
}

type Act = (
  cluster: FencingSimulation,
  behaviours: Map<string, Behaviour>,
  ...words: readonly string[]
) => void;

const LINES: readonly (readonly [RegExp, Act])[] = [
  [/^run (\S+)s$/, (cluster, _, time = "") => {
    cluster.run(seconds(time));
  }],
  [/^(reboot|off) (\S+): (.*)$/, (cluster, _, action, node = "", because = "") => {
    const wanted = { action: action === "off" ? "off" : "reboot", because } as const;
    cluster.needs = [...cluster.needs, need(node as NodeName, wanted)];
  }],
  [/^operator (reboot|off|on) (\S+)$/, (cluster, _, action = "", node = "") => {
    const because = "an operator asked for it";
    const wanted = { action: action as "off" | "on" | "reboot", because, byOperator: true };
    cluster.needs = [...cluster.needs, need(node as NodeName, wanted)];
  }],
  [/^(\S+) is wanted no more$/, (cluster, _, node) => {
    cluster.needs = cluster.needs.filter((each) => each.node !== node);
  }],
  [/^(\S+) is lost$/, (cluster, _, node = "") => cluster.lose(node as NodeName)],
  [/^\S+ is silent for (\S+)s$/, (cluster, _, time = "") => {
    cluster.silentSince = instantAfter(cluster.now, -seconds(time));
  }],
  [/^watchdog of \S+ (\S+)s$/, (cluster, _, time = "") => {
    cluster.watchdogOf = seconds(time);
  }],
  [/^(\S+) works$/, (_, behaviours, name = "") => {
    behaviours.set(name, { ...(behaviours.get(name) ?? HEALTHY), fails: {} });
  }],
  [/^(\S+) takes (\S+)s$/, (_, behaviours, name = "", time = "") => {
    behaviours.set(name, { ...(behaviours.get(name) ?? HEALTHY), takes: seconds(time) });
  }],
  [/^(\S+) fails(?: on (\S+))?: (.*)$/, (_, behaviours, name = "", node = EVERYWHERE, why = "") => {
    const behaviour = behaviours.get(name) ?? HEALTHY;
    behaviours.set(name, { ...behaviour, fails: { ...behaviour.fails, [node]: why } });
  }],
];

const formatEvent = ([at, node, event]: readonly [Instant, NodeName, Event]): string =>
  `${(at / 1000).toFixed(1).padStart(6)}s ${node}  ${describeEvent(event).text}\n`;
