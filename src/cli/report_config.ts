/**
 * Removes command arguments from the configuration in a report. Programs accept passwords in too many
 * spellings to recognize them all, so only each program's name remains.
 */
import type { ClusterConfig } from "../model/mod.ts";

export interface WithoutArguments {
  readonly config: ClusterConfig;
  /** The commands that lost their arguments, each as one line. */
  readonly commands: readonly string[];
}

type Params = Readonly<Record<string, string>>;

export function withoutArguments(config: ClusterConfig): WithoutArguments {
  const commands: string[] = [];
  const ofList = (words: readonly string[]): readonly string[] => {
    const [first = ""] = words;
    const isProgram = !/^-|=/.test(first);
    if (words.length < 2 && !first.startsWith("-")) return words;
    commands.push(words.join(" "));
    return isProgram ? [first, "****"] : ["****"];
  };
  // Agents do not declare which parameters are commands, so any value with several words may be one.
  const ofText = (text: string): string =>
    /^-?\d+$/.test(text) ? text : ofList(text.trim().split(/\s+/)).join(" ");
  const ofParams = (params: Params): Params =>
    Object.fromEntries(Object.entries(params).map(([name, value]) => [name, ofText(value)]));
  const resources = config.resources.map(({ agent, params, ...rest }) => ({
    ...rest,
    agent: agent.class === "heartbeat" ? { ...agent, args: agent.args.map(ofText) } : agent,
    params: ofParams(params),
    ...rest.check?.command && { check: { ...rest.check, command: ofList(rest.check.command) } },
    ...rest.preflight && { preflight: ofList(rest.preflight) },
  }));
  const devices = config.fencing.devices.map(({ agent, params, ...rest }) => ({
    ...rest,
    agent: agent.kind === "command" ? { ...agent, command: ofList(agent.command) } : agent,
    params: ofParams(params),
  }));
  const runs = config.runs.map((run) => ({ ...run, command: ofList(run.command) }));
  const notifyScripts = config.notifyScripts.map((each) => ({
    ...each,
    command: ofList(each.command),
  }));
  const { panic } = config.fencing;
  const fencing = {
    ...config.fencing,
    devices,
    panic: typeof panic === "string" ? panic : ofList(panic),
  };
  return { config: { ...config, resources, runs, notifyScripts, fencing }, commands };
}
