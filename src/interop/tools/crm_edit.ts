/** The `crm configure` commands that change the configuration. Each call is one transaction. */
import { withAllDefaults } from "../../config/mod.ts";
import type { CibChange } from "../convert/mod.ts";
import { escapeUnprintableLines, refuse, type Result } from "../../base/mod.ts";
import { parsePacemakerBoolean, stripInstanceSuffix } from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { formatCrmConfigObjects } from "./crm_configure.ts";
import { redactConfigUnlessSecretsWanted } from "./shown_config.ts";
import { requestCibChanges } from "./request_changes.ts";
import {
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "./tool.ts";

/**
 * Runs a `crm configure` command that changes the configuration.
 * @param words the arguments after `crm configure`. If there are none, the commands are read from
 * standard input.
 */
export async function runCrmConfigure(
  words: readonly string[],
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const [command, first = ""] = words;
  if (command === undefined) return await runScript("-", false, call);
  const [, mode] = /^property maintenance-mode=(\w+)$/i
    .exec(words.filter((word) => !/^\$id=|:$/.test(word)).join(" ")) ?? [];
  const isEnabled = parsePacemakerBoolean(mode);
  if (isEnabled !== null) return { hb: [["maintenance", isEnabled ? "on" : "off"]] };
  const { parseCrmConfigureArguments } = await import("../convert/mod.ts");
  const what = `run crm configure ${command} ${first.replace(/=.*/s, "")}`;
  return await request(what, parseCrmConfigureArguments(words), call);
}

export function runCrmConfigureLoad(
  words: readonly string[],
  call: ImitatedToolInvocation,
): ImitatedToolOutcome | Promise<ImitatedToolOutcome> {
  const [method, path = "", ...rest] = words;
  if (method !== "update") {
    return failWithUnsupportedFeature(
      call,
      `crm configure load ${method}`,
      "load update, or hb convert and hb apply",
    );
  }
  if (rest.length > 0) {
    return printErrorAndReturnExitStatus(
      call,
      ToolExitStatus.usage,
      "usage: crm configure load update FILE",
    );
  }
  return runScript(path, true, call);
}

const runScript = (
  path: string,
  replace: boolean,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> =>
  withActiveConfig(call, async (config, source) => {
    const file = path === "-" ? "stdin" : path;
    if (path === "-" && call.watched) {
      call.printError("crm: Reading commands until end of input (Ctrl-D)");
    }
    const text = await call.host?.readFile(path === "-" ? "/dev/stdin" : path) ??
      refuse("the daemon does not read files for commands");
    if (!text.ok) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.error,
        `Cannot read ${file}: ${text.problem}`,
      );
    }
    const { readCrmScript } = await import("../convert/mod.ts");
    const redacted = await redactConfigUnlessSecretsWanted(call, config, !replace);
    return await withClusterStatus(call, ({ snapshot }) => {
      const listing = [config, redacted].flatMap((one) =>
        formatCrmConfigObjects(withAllDefaults(one, source), snapshot)
      )
        .flatMap(({ lines }) => escapeUnprintableLines(lines)).join("\n");
      const changes = readCrmScript({ file, text: text.value, replace, listing });
      return request(`run the crm commands in ${file}`, changes, call);
    });
  });

function request(
  what: string,
  changes: Result<readonly CibChange[], string>,
  call: ImitatedToolInvocation,
): ImitatedToolOutcome | Promise<ImitatedToolOutcome> {
  if (!changes.ok) {
    return printErrorAndReturnExitStatus(
      call,
      ToolExitStatus.usage,
      `${changes.problem}; nothing was changed`,
    );
  }
  const isForced = call.args.includes("-F") || call.args.includes("--force");
  return withClusterStatus(call, ({ snapshot }) => {
    const active = changes.value
      .flatMap((change) => change.kind === "delete-only" && !change.force ? change.ids : [])
      .find((id) => mayBeRunning(id, snapshot));
    return active === undefined || isForced
      ? requestCibChanges(call, what, changes.value)
      : printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.error,
        `Cannot delete ${active}: it is not stopped; run crm resource stop ${active}, or add --force`,
      );
  });
}

const mayBeRunning = (name: string, { units }: ClusterStatusSnapshot): boolean =>
  units.flatMap(({ resources }) => resources).some(({ id, on }) =>
    stripInstanceSuffix(id) === name && on.some(({ state }) => state !== "stopped")
  );
