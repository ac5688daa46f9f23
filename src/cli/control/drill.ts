/** `hb drill`: tests a failover on a healthy cluster and measures the downtime with a client. */
import type { Result } from "../../base/mod.ts";
import { type Millis, type NodeName, unitsOf } from "../../model/mod.ts";
import type { UnitView } from "../../engine/node/mod.ts";
import {
  CURRENT_STATUS_PATH,
  holderOf,
  nagios,
  type StatusDocument,
  verifiesReadiness,
} from "../../views/status/mod.ts";
import { WAITING } from "./await_effect.ts";
import { ClientWatch, type Service, serviceOf, unitNamed } from "./client_watch.ts";
import { type Command, type Commands, type ParsedArgs, passOn } from "../command.ts";
import { configInForce } from "../config_file.ts";
import { ask, askStatus, fail, type Failure } from "../daemon_client.ts";
import { ExitCode, misused } from "../exit_code.ts";
import { inSeconds } from "../format.ts";
import type { World } from "../world.ts";

/** The client's polling intervals, for TCP connections and for status queries. */
const BY_PORT: Millis = 20;
const BY_STATUS: Millis = 50;

/** After a move, the drill waits this long for the service to respond again. */
const ANSWERED_WITHIN: Millis = 30_000;

export const drill: Command = {
  name: "drill",
  operands: "[GROUP]",
  summary: "Test a failover and measure the downtime",
  details:
    "hb moves a group or resource to another node and back, and reports the downtime for a\n" +
    "client on this host. The client connects to the group's virtual IP if the port is known\n" +
    "or given with --port. Otherwise, hb polls the cluster status.\n\n" +
    "The drill requires a healthy cluster and another node that can run the group. If you\n" +
    "press Ctrl-C, hb moves the group back before it exits.",
  examples: [{ args: "web --port 443", purpose: "Measure the downtime of web on TCP port 443" }],
  options: [
    { name: "yes", help: "Skip the confirmation prompt (required without a terminal)" },
    { name: "port", value: "PORT", help: "TCP port of the service" },
    ...WAITING.filter(({ name }) => name !== "no-wait"),
  ],
  run: async (given, world, commands) => {
    const port = given.values.get("port");
    if (port !== undefined && !/^[1-9]\d{0,4}$/.test(port)) {
      return misused("drill", `${port} is not a valid port`, world);
    }
    const status = await verifiedStatus(given, world);
    if (!status.ok) return fail(status.problem, world);
    const chosen = choose(given.operands[0], status.value);
    if (typeof chosen === "string") return refused(chosen, world);
    const home = holderOf(chosen, status.value.snapshot);
    const danger = whyUnsafe(chosen, home, status.value);
    if (danger !== null || home === null) {
      return refused(danger ?? "the resource is not running", world);
    }
    const question = `Move ${chosen.name} from ${home} to another node and back? Clients will ` +
      "see a brief outage";
    const agreed = given.flags.has("yes") || world.confirm(question);
    if (agreed === null) return refused("confirmation requires a terminal; use --yes", world);
    if (!agreed) return refused("canceled at the prompt", world);
    const service = await findService(
      chosen,
      port === undefined ? null : Number(port),
      given,
      world,
    );
    return await rehearse({ unit: chosen, home, service }, given, world, commands);
  },
};

/** The status after all nodes have verified their readiness again. */
async function verifiedStatus(
  given: ParsedArgs,
  world: World,
): Promise<Result<StatusDocument, Failure>> {
  const status = await askStatus(given, world);
  if (!status.ok || !verifiesReadiness(status.value.snapshot)) return status;
  const verified = await ask("verify readiness", "/control/verify-readiness", {}, given, world);
  return verified.ok ? await askStatus(given, world, CURRENT_STATUS_PATH) : verified;
}

function refused(why: string, world: World): ExitCode {
  world.complain(`Cannot complete the failover drill: ${why}`);
  return ExitCode.couldNot;
}

/**
 * Returns the unit to move, or an error message if the name is invalid or is required but missing.
 */
function choose(name: string | undefined, { snapshot }: StatusDocument): UnitView | string {
  const movable = snapshot.units.filter(({ clone }) => clone === null || clone.promotable);
  const names = movable.map((unit) => unit.name).join(", ");
  if (name === undefined) {
    const [only, ...others] = movable;
    if (only === undefined) return "the cluster has no movable resources";
    return others.length === 0 ? only : `specify one of ${names}`;
  }
  return movable.find((unit) => unit.name as string === name) ??
    `${name} is not a movable group or resource; specify one of ${names}`;
}

function whyUnsafe(
  unit: UnitView,
  home: NodeName | null,
  document: StatusDocument,
): string | null {
  const { snapshot } = document;
  const { nodes, quorum, coordinator, maintenance } = snapshot;
  const resting = nodes.find((node) => node.maintenance);
  if (maintenance) return "the cluster is in maintenance (hb maintenance off)";
  if (resting !== undefined) {
    return `${resting.name} is in maintenance (hb maintenance off ${resting.name})`;
  }
  if (!quorum.held) return "the cluster has no quorum";
  if (coordinator === null) return "the cluster has no DC";
  const { code, line } = nagios(document);
  if (code !== 0) {
    return `the cluster is not healthy: ${line.replace(/^CLUSTER \w+: |\|.*$/g, "").trim()}`;
  }
  if (home === null) return `${unit.name} is not running`;
  const others = nodes.filter(({ name, standing, witness }) =>
    name !== home && standing === "online" && !witness
  );
  return others.length === 0 ? `no other node can run ${unit.name}` : null;
}

/**
 * Returns the unit's endpoint if it accepts connections now. Otherwise it cannot be used to measure
 * downtime.
 */
async function findService(
  unit: UnitView,
  port: number | null,
  given: ParsedArgs,
  world: World,
): Promise<Service | null> {
  const inForce = await configInForce(given, world);
  const config = inForce.ok ? inForce.value : null;
  const service = config && serviceOf(unitNamed(unitsOf(config), unit.name), port);
  return service !== null && await world.answersOn(service.address, service.port) ? service : null;
}

interface Rehearsal {
  readonly unit: UnitView;
  readonly home: NodeName;
  readonly service: Service | null;
}

async function rehearse(
  { unit: { name }, home, service }: Rehearsal,
  given: ParsedArgs,
  world: World,
  { run }: Commands,
): Promise<ExitCode> {
  const where = service === null
    ? "polling the cluster status (no service port is reachable from this host; see --port)"
    : `connecting to ${service.address} port ${service.port}`;
  world.print(`Measuring downtime by ${where}`);
  const isServed = async (): Promise<boolean> => {
    if (service !== null) return await world.answersOn(service.address, service.port);
    const status = await askStatus(given, world);
    if (!status.ok) return false;
    const { snapshot } = status.value;
    const unit = snapshot.units.find((one) => one.name === name);
    return unit !== undefined && holderOf(unit, snapshot) !== null;
  };
  const options = passOn(given, "timeout", "socket");
  const interrupted = Promise.withResolvers<null>();
  let isInterrupted = false;
  const forget = world.onInterrupt(() => {
    if (!isInterrupted) world.complain(`Moving ${name} back to ${home} before exiting`);
    isInterrupted = true;
    interrupted.resolve(null);
  });
  /** After Ctrl-C, the first move stops polling, so that it prints no further messages. */
  const there: World = {
    ...world,
    pause: (length) => isInterrupted ? new Promise(() => {}) : world.pause(length),
  };
  const measured = async (move: () => Promise<number | null>) => {
    const watch = new ClientWatch(isServed, service === null ? BY_STATUS : BY_PORT, world);
    const code = await move();
    const moved = world.now();
    const patience = code === ExitCode.couldNot ? 0 : ANSWERED_WITHIN;
    while (!watch.isServedSince(moved) && world.now() - moved < patience) {
      await world.pause(BY_PORT);
    }
    const isAnswered = watch.isServedSince(moved);
    return { code, missed: await watch.end(), isAnswered };
  };
  try {
    const away = await measured(() =>
      Promise.race([run(["move", name, ...options], there), interrupted.promise])
    );
    if (away.code !== null && away.code !== ExitCode.done) {
      return refused(`${name} did not move to another node; check hb status`, world);
    }
    const back = await measured(() => run(["move", name, home, ...options], world));
    if (back.code !== ExitCode.done) {
      return refused(`${name} did not move back to ${home}; check hb status`, world);
    }
    if (isInterrupted) return refused(`interrupted; ${name} is on ${home} again`, world);
    const silent = [away, back].find(({ isAnswered }) => !isAnswered);
    if (silent !== undefined) {
      return refused(
        `${name} started but did not respond to the client for ${inSeconds(silent.missed)}`,
        world,
      );
    }
    world.print(
      `Drill passed: ${name} ran on another node and is back on ${home}. Downtime: ` +
        `${inSeconds(away.missed)} during failover, ${inSeconds(back.missed)} during failback`,
    );
    return ExitCode.done;
  } finally {
    forget();
  }
}
