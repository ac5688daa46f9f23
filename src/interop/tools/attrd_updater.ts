/** attrd_updater: sets, deletes and queries transient node attributes. */
import { getOwnProperty } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import {
  defineOptionParsingTool,
  hasToolOption,
  lastGivenOptionAmong,
  lastValueOfToolOption,
  type Options,
  type ToolOptionAliases,
} from "./options.ts";
import {
  type ImitatedToolInvocation,
  printErrorAndReturnExitStatus,
  sendToolControlRequest,
  ToolExitStatus,
  withClusterStatus,
} from "./tool.ts";

const SPELLINGS: ToolOptionAliases = {
  "name=": "n name",
  "update=": "U update v attr-value B update-both",
  "delay only": "Y update-delay",
  query: "Q query",
  delete: "D delete",
  refresh: "R refresh",
  "delay=": "d delay",
  "set=": "s set",
  "section=": "S l lifetime",
  "node=": "N node",
  all: "A all",
  private: "p private",
  quiet: "q quiet",
  verbose: "V verbose",
};

export const attrdUpdaterTool = defineOptionParsingTool(
  SPELLINGS,
  async (options, call): Promise<number> => {
    const command = lastGivenOptionAmong(options, [
      "update",
      "delete",
      "query",
      "refresh",
      "delay only",
    ]);
    // In Pacemaker, `--refresh` writes all attributes to the CIB again. hb has no CIB, so the
    // option does nothing.
    if (command === "refresh") return ToolExitStatus.ok;
    const name = lastValueOfToolOption(options, "name");
    if (name === undefined) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.usage,
        "Command requires --name argument",
      );
    }
    switch (command) {
      case "update":
        return await write(name, lastValueOfToolOption(options, "update") ?? "", options, call);
      case "delete":
        return await write(name, null, options, call);
      case "delay only":
        return await updateDelay(name, options, call);
      case "query":
        return await query(name, options, call);
      case undefined:
        return printErrorAndReturnExitStatus(
          call,
          ToolExitStatus.usage,
          "Must specify one of: update, delete, query, refresh",
        );
    }
  },
);

async function write(
  name: string,
  value: string | null,
  options: Options,
  call: ImitatedToolInvocation,
): Promise<number> {
  const delay = await delayOf(options, call);
  const ask = (node: string) =>
    sendToolControlRequest(call, "/control/attribute", {
      node,
      name,
      value,
      scope: "reboot",
      ...delay,
    });
  const node = lastValueOfToolOption(options, "node") ?? call.environment("HB_NODE");
  return node === undefined
    ? await withClusterStatus(call, ({ snapshot }) => ask(snapshot.node))
    : await ask(node);
}

/**
 * Parses `--delay`. An invalid delay causes only a warning. The attribute is still written, because
 * location rules may depend on the attribute.
 */
async function delayOf(
  options: Options,
  call: ImitatedToolInvocation,
): Promise<{ readonly delay?: Millis }> {
  const text = lastValueOfToolOption(options, "delay");
  if (text === undefined) return {};
  const delay = (await import("../cib/mod.ts")).parseCibDurationMillis(text);
  if (delay !== null && delay >= 0 && Number.isSafeInteger(delay)) return { delay };
  call.printError(
    `WARNING: ${call.name}: ignoring the invalid delay ${text}; use a time such as 5s`,
  );
  return {};
}

const updateDelay = (
  name: string,
  options: Options,
  call: ImitatedToolInvocation,
): Promise<number> =>
  withClusterStatus(call, ({ snapshot }) => {
    const wanted = lastValueOfToolOption(options, "node") ?? snapshot.node;
    const node = snapshot.nodes.find((each) => (each.name as string) === wanted);
    const value = getOwnProperty(node?.attributes.transient ?? {}, name);
    if (value !== undefined) return write(name, value, options, call);
    call.printError(`${call.name}: ignoring the delay, because ${name} is not set on ${wanted}`);
    return ToolExitStatus.ok;
  });

/** Prints the attribute of one node, or of all nodes with `--all`. Fails if no node has it. */
function query(name: string, options: Options, call: ImitatedToolInvocation): Promise<number> {
  return withClusterStatus(call, ({ snapshot }) => {
    const wanted = lastValueOfToolOption(options, "node") ?? snapshot.node;
    const set = snapshot.nodes.filter((node) => Object.hasOwn(node.attributes.transient, name));
    if (set.length === 0) {
      const why = `Could not query value of ${name}: attribute does not exist`;
      return printErrorAndReturnExitStatus(call, ToolExitStatus.noSuch, why);
    }
    for (const node of set) {
      if (!hasToolOption(options, "all") && (node.name as string) !== wanted) continue;
      call.print(`name="${name}" host="${node.name}" value="${node.attributes.transient[name]}"`);
    }
    return ToolExitStatus.ok;
  });
}
