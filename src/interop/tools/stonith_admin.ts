/**
 * stonith_admin: lists fence devices and the fencing history, and fences nodes manually through `hb
 * fence`.
 */
import {
  defineOptionParsingTool,
  lastGivenOptionAmong,
  lastValueOfToolOption,
  type Options,
  type ToolOptionAliases,
} from "./options.ts";
import {
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withClusterStatus,
} from "./tool.ts";

const SPELLINGS: ToolOptionAliases = {
  devices: "L list-registered",
  "devices for=": "l list",
  "targets=": "s list-targets",
  "history=": "H history h last",
  "query=": "Q query",
  "off=": "F fence",
  "reboot=": "B reboot",
  "on=": "U unfence",
  "confirm=": "C confirm",
  metadata: "M metadata",
  "agent=": "a agent",
  installed: "I list-installed",
  validate: "K validate",
  "register=": "R register D deregister r register-level d deregister-level",
  "timeout=": "t timeout",
  "tag=": "T tag",
  broadcast: "b broadcast",
  quiet: "q quiet",
  verbose: "V verbose",
};

const COMMANDS = [
  "devices",
  "devices for",
  "targets",
  "history",
  "query",
  "off",
  "reboot",
  "on",
  "confirm",
  "metadata",
  "installed",
  "validate",
  "register",
] as const;

export const stonithAdminTool = defineOptionParsingTool(
  SPELLINGS,
  async (options, call): Promise<ImitatedToolOutcome> => {
    const command = lastGivenOptionAmong(options, COMMANDS);
    const name = command === undefined ? "" : lastValueOfToolOption(options, command) ?? "";
    switch (command) {
      case "devices":
      case "devices for":
        return await devices(call, command === "devices" ? null : name);
      case "targets":
        return await targets(call, name);
      case "history":
        return { hb: [["fence", "list", ...name === "*" ? [] : [name]]] };
      case "query":
        return { hb: [["fence", "test", name]] };
      case "off":
      case "reboot":
      case "on":
        return { hb: [["fence", name, "--action", command, ...timeoutOption(options)]] };
      case "confirm":
        // Passes --yes, because Pacemaker's stonith_admin does not prompt either.
        return { hb: [["fence", "confirm", name, "--yes", ...timeoutOption(options)]] };
      case "metadata": {
        const agent = lastValueOfToolOption(options, "agent") ?? "fence_…";
        return failWithUnsupportedFeature(call, "stonith_admin --metadata", `${agent} -o metadata`);
      }
      case "installed":
        return failWithUnsupportedFeature(
          call,
          "listing installed fence agents",
          "ls /usr/sbin/fence_*",
        );
      case "validate":
        return failWithUnsupportedFeature(
          call,
          "stonith_admin --validate",
          "hb check and hb fence test DEVICE",
        );
      case "register":
        return failWithUnsupportedFeature(
          call,
          "registering fence devices with this command",
          "a [[fence]] in cluster.toml",
        );
      case undefined:
        return printErrorAndReturnExitStatus(
          call,
          ToolExitStatus.usage,
          "Must specify a command option",
        );
    }
  },
);

const timeoutOption = (options: Options): readonly string[] => {
  const timeout = lastValueOfToolOption(options, "timeout");
  if (timeout === undefined) return [];
  return ["--timeout", /^\d+$/.test(timeout) ? `${timeout}s` : timeout];
};

/** Lists the devices that can fence `node`, or all devices if it is null. */
const devices = (call: ImitatedToolInvocation, node: string | null): Promise<ImitatedToolOutcome> =>
  withClusterStatus(call, ({ snapshot }) => {
    const found = snapshot.fencing.devices.filter((device) =>
      node === null || device.targets.some((target) => target as string === node)
    );
    found.forEach((device) => call.print(device.name));
    call.print(`${found.length} fence device${found.length === 1 ? "" : "s"} found`);
    return found.length === 0 && node !== null ? ToolExitStatus.noSuch : ToolExitStatus.ok;
  });

const targets = (call: ImitatedToolInvocation, name: string): Promise<ImitatedToolOutcome> =>
  withClusterStatus(call, ({ snapshot }) => {
    const device = snapshot.fencing.devices.find((each) => each.name as string === name);
    if (device === undefined) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.noSuch,
        `Unknown fence device ${name}`,
      );
    }
    device.targets.forEach((target) => call.print(target));
    return ToolExitStatus.ok;
  });
