/**
 * Implements the cibadmin options that change a single location constraint, either in the live
 * cluster or in the file that $CIB_file names.
 */
import { ok } from "../../../base/mod.ts";
import type { XmlElement } from "../../../base/xml/mod.ts";
import { bansInCib } from "../ban_xml.ts";
import { hasToolOption, lastValueOfToolOption, type Options } from "../options.ts";
import {
  failWithNoSuchObject,
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  requestRerunOutsideDaemon,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "../tool.ts";
import { printXml } from "../xml.ts";
import {
  constraintsSectionOf,
  elementIdOf,
  replaceCibConstraints,
  withParsedXml,
  type XmlFileOrText,
} from "./cib_file.ts";
import { readConstraintPatch } from "./patch.ts";
import { readBanConstraint } from "./read_ban.ts";
import { removeBanForCibadmin, storeBanForCibadmin } from "./store_ban.ts";

type Command = "create" | "modify" | "replace" | "delete" | "patch";

interface Change {
  readonly command: Command;
  readonly options: Options;
  readonly constraint: XmlElement;
  /** The constraint that a patch expects to replace. */
  readonly original: XmlElement | null;
}

export async function changeCibLocationConstraint(
  command: Command,
  options: Options,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const unsupported = (): number =>
    failWithUnsupportedFeature(
      call,
      "CIB changes other than to one <rsc_location> that is given as XML",
      "hb apply",
    );
  const source = sourceOf(options);
  const section = lastValueOfToolOption(options, "section") ?? "constraints";
  if (source === null || section !== "constraints" || hasToolOption(options, "xpath")) {
    return unsupported();
  }
  return await withParsedXml(source, call, (input) => {
    const patch = command === "patch" ? readConstraintPatch(input) : { before: null, after: input };
    if (patch?.after.name !== "rsc_location" || elementIdOf(patch.after) === "") {
      return unsupported();
    }
    const change: Change = { command, options, constraint: patch.after, original: patch.before };
    const file = call.environment("CIB_file");
    if (file) return withParsedXml({ file }, call, (cib) => changeFile(file, cib, change, call));
    return withActiveConfig(
      call,
      ({ locations }) =>
        locations.some(({ id }) => id === elementIdOf(change.constraint))
          ? checkExistence(true, change, call) ??
            failWithUnsupportedFeature(
              call,
              "changing a constraint of cluster.toml with cibadmin",
              "hb apply",
            )
          : changeCluster(change, call),
    );
  });
}

function sourceOf(options: Options): XmlFileOrText | null {
  const text = lastValueOfToolOption(options, "text");
  const file = hasToolOption(options, "pipe")
    ? "/dev/stdin"
    : lastValueOfToolOption(options, "file");
  return text !== undefined ? { text } : file !== undefined ? { file } : null;
}

/**
 * Returns an error status if the cibadmin command would create a constraint that already exists, or
 * change one that does not exist. Otherwise returns null.
 */
function checkExistence(
  exists: boolean,
  { command, options }: Change,
  call: ImitatedToolInvocation,
): number | null {
  if (exists) {
    return command === "create"
      ? printErrorAndReturnExitStatus(call, ToolExitStatus.exists, "Call failed: File exists")
      : null;
  }
  const mustExist = command === "replace" ||
    (command === "modify" && !hasToolOption(options, "may create"));
  return mustExist ? failWithNoSuchObject(call) : null;
}

async function changeFile(
  file: string,
  cib: XmlElement,
  change: Change,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const { command, constraint } = change;
  if (call.host === undefined) return requestRerunOutsideDaemon(call);
  if (command === "patch") {
    return failWithUnsupportedFeature(call, "--patch with CIB_file", "cibadmin --replace");
  }
  const all = constraintsSectionOf(cib)?.children;
  if (all === undefined) {
    return printErrorAndReturnExitStatus(
      call,
      ToolExitStatus.badInput,
      `${file} has no <constraints> section`,
    );
  }
  const others = all.filter((one) => elementIdOf(one) !== elementIdOf(constraint));
  const refused = checkExistence(others.length < all.length, change, call);
  if (refused !== null) return refused;
  const ban = command === "delete" ? null : readBanConstraint(constraint);
  if (ban?.ok === false) {
    return printErrorAndReturnExitStatus(call, ToolExitStatus.unimplemented, ban.problem);
  }
  const changed = replaceCibConstraints(cib, ban === null ? others : [...others, constraint]);
  const problem = await call.host.writeFile(file, `${printXml(changed).join("\n")}\n`);
  return problem === null
    ? ToolExitStatus.ok
    : printErrorAndReturnExitStatus(call, ToolExitStatus.error, `Cannot write ${file}: ${problem}`);
}

function changeCluster(change: Change, call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const { command, options, constraint, original } = change;
  return withClusterStatus(call, async ({ snapshot }): Promise<ImitatedToolOutcome> => {
    const bans = command === "delete" ? snapshot.bans : bansInCib(snapshot);
    const current = bans?.find(({ id }) => id === elementIdOf(constraint)) ?? null;
    const refused = checkExistence(current !== null, change, call);
    if (refused !== null) return refused;
    const { rsc = current?.resource } = constraint.attributes;
    if (current !== null && current.resource !== rsc) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.exists,
        `The constraint ${current.id} belongs to ${current.resource}`,
      );
    }
    if (command === "delete") {
      return current === null
        ? ToolExitStatus.ok
        : await removeBanForCibadmin(current, options, call);
    }
    const ban = readBanConstraint(constraint);
    if (!ban.ok) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.unimplemented, ban.problem);
    }
    const before = original === null
      ? ok(command === "patch" ? null : current)
      : readBanConstraint(original);
    if (!before.ok) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.unimplemented, before.problem);
    }
    const conflict = command === "create" ? ToolExitStatus.exists : ToolExitStatus.outdated;
    return await storeBanForCibadmin(
      { ban: ban.value, before: before.value, conflict },
      options,
      call,
    );
  });
}
