/** crmadmin: prints the DC, lists the nodes, and checks that a node responds. */
import { isInLocalClusterPartition } from "../../views/status/mod.ts";
import {
  defineOptionParsingTool,
  hasToolOption,
  lastGivenOptionAmong,
  lastValueOfToolOption,
  type Options,
  type ToolOptionAliases,
} from "./options.ts";
import { retryUntilTimeout } from "./retry.ts";
import {
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withClusterStatus,
} from "./tool.ts";

const SPELLINGS: ToolOptionAliases = {
  dc: "D dc_lookup",
  "nodes?": "N nodes",
  "status=": "S status",
  daemon: "P pacemakerd",
  election: "E election",
  "stop=": "K kill",
  "timeout=": "t timeout",
  bash: "B bash-export",
  quiet: "q quiet",
  verbose: "V verbose",
};

const COMMANDS = ["dc", "nodes", "status", "daemon", "election", "stop"] as const;

export const crmadmin = defineOptionParsingTool(
  SPELLINGS,
  async (options, call): Promise<ImitatedToolOutcome> => {
    const command = lastGivenOptionAmong(options, COMMANDS);
    if (command === undefined) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.usage,
        "Must specify a command option",
      );
    }
    if (command === "election") {
      return failWithUnsupportedFeature(call, "forcing a DC election", "hb move or hb standby");
    }
    if (command === "stop") {
      return failWithUnsupportedFeature(call, "crmadmin --kill", "systemctl stop hb on that node");
    }
    if (command === "status") return await ping(options, call);
    return await withClusterStatus(call, ({ snapshot }) => {
      const printAnswer = (quiet: string, full: string) =>
        call.print(hasToolOption(options, "quiet") ? quiet : full);
      const { coordinator, nodes } = snapshot;
      switch (command) {
        case "dc":
          printAnswer(
            coordinator ?? "",
            `Designated Controller is: ${coordinator ?? "not yet elected"}`,
          );
          return ToolExitStatus.ok;
        case "nodes":
          nodes.forEach(({ name }, index) => {
            const line = `cluster node: ${name} (${index + 1})`;
            call.print(hasToolOption(options, "bash") ? `export ${name}=${index + 1}` : line);
          });
          return ToolExitStatus.ok;
        case "daemon":
          printAnswer("running", "Status of hb: 'hb is running'");
          return ToolExitStatus.ok;
      }
    });
  },
);

/**
 * Checks that a node is alive by waiting for its next heartbeat. Checking membership is not enough,
 * because a crashed node remains a member until `deadtime` has passed.
 */
function ping(options: Options, call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const name = lastValueOfToolOption(options, "status") ?? "";
  return retryUntilTimeout(options, call, async (elapsed) => {
    const status = await call.status();
    if (!status.ok) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.disconnected, status.problem);
    }
    const { nodes, coordinator } = status.value.snapshot;
    const node = nodes.find((each) => each.name as string === name);
    if (node === undefined) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.noSuch, `Unknown node ${name}`);
    }
    if (!isInLocalClusterPartition(node)) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.error,
        `${name} is ${node.standing}`,
      );
    }
    if (node.heardAgo !== null && node.heardAgo >= elapsed) return `no heartbeat from ${name}`;
    const state = node.name === coordinator ? "S_IDLE" : "S_NOT_DC";
    call.print(
      hasToolOption(options, "quiet") ? state : `Controller on ${name} in state ${state}: ok`,
    );
    return ToolExitStatus.ok;
  });
}
