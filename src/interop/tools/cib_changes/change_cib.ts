/** The cibadmin commands that change one location constraint, in the cluster or in $CIB_file. */
import { ok } from "../../../base/mod.ts";
import type { Element } from "../../../base/xml/mod.ts";
import { bansInCib } from "../ban_xml.ts";
import { has, type Options, valueOf } from "../options.ts";
import {
  type Call,
  Exit,
  fail,
  inOwnProcess,
  lacks,
  noSuch,
  type Outcome,
  withConfig,
  withStatus,
} from "../tool.ts";
import { printXml } from "../xml.ts";
import { constraintsOf, idOf, withConstraints, withXml, type XmlSource } from "./cib_file.ts";
import { readPatch } from "./patch.ts";
import { readBan } from "./read_ban.ts";
import { liftBan, storeBan } from "./store_ban.ts";

type Command = "create" | "modify" | "replace" | "delete" | "patch";

interface Change {
  readonly command: Command;
  readonly options: Options;
  readonly constraint: Element;
  /** The constraint that a patch expects to replace. */
  readonly original: Element | null;
}

export async function changeCib(command: Command, options: Options, call: Call): Promise<Outcome> {
  const unsupported = (): number =>
    lacks(call, "CIB changes other than to one <rsc_location> that is given as XML", "hb apply");
  const source = sourceOf(options);
  const section = valueOf(options, "section") ?? "constraints";
  if (source === null || section !== "constraints" || has(options, "xpath")) return unsupported();
  return await withXml(source, call, (input) => {
    const patch = command === "patch" ? readPatch(input) : { before: null, after: input };
    if (patch?.after.name !== "rsc_location" || idOf(patch.after) === "") return unsupported();
    const change: Change = { command, options, constraint: patch.after, original: patch.before };
    const file = call.environment("CIB_file");
    if (file) return withXml({ file }, call, (cib) => changeFile(file, cib, change, call));
    return withConfig(
      call,
      ({ locations }) =>
        locations.some(({ id }) => id === idOf(change.constraint))
          ? checkExistence(true, change, call) ??
            lacks(call, "changing a constraint of cluster.toml with cibadmin", "hb apply")
          : changeCluster(change, call),
    );
  });
}

function sourceOf(options: Options): XmlSource | null {
  const text = valueOf(options, "text");
  const file = has(options, "pipe") ? "/dev/stdin" : valueOf(options, "file");
  return text !== undefined ? { text } : file !== undefined ? { file } : null;
}

/**
 * Returns an error status if the constraint exists and must not, or is missing and must exist.
 * Otherwise returns null.
 */
function checkExistence(exists: boolean, { command, options }: Change, call: Call): number | null {
  if (exists) {
    return command === "create" ? fail(call, Exit.exists, "Call failed: File exists") : null;
  }
  const mustExist = command === "replace" || (command === "modify" && !has(options, "may create"));
  return mustExist ? noSuch(call) : null;
}

async function changeFile(
  file: string,
  cib: Element,
  change: Change,
  call: Call,
): Promise<Outcome> {
  const { command, constraint } = change;
  if (call.host === undefined) return inOwnProcess(call);
  if (command === "patch") return lacks(call, "--patch with CIB_file", "cibadmin --replace");
  const all = constraintsOf(cib)?.children;
  if (all === undefined) return fail(call, Exit.badInput, `${file} has no <constraints> section`);
  const others = all.filter((one) => idOf(one) !== idOf(constraint));
  const refused = checkExistence(others.length < all.length, change, call);
  if (refused !== null) return refused;
  const ban = command === "delete" ? null : readBan(constraint);
  if (ban?.ok === false) return fail(call, Exit.unimplemented, ban.problem);
  const changed = withConstraints(cib, ban === null ? others : [...others, constraint]);
  const problem = await call.host.writeFile(file, `${printXml(changed).join("\n")}\n`);
  return problem === null ? Exit.ok : fail(call, Exit.error, `Cannot write ${file}: ${problem}`);
}

function changeCluster(change: Change, call: Call): Promise<Outcome> {
  const { command, options, constraint, original } = change;
  return withStatus(call, async ({ snapshot }): Promise<Outcome> => {
    const bans = command === "delete" ? snapshot.bans : bansInCib(snapshot);
    const current = bans?.find(({ id }) => id === idOf(constraint)) ?? null;
    const refused = checkExistence(current !== null, change, call);
    if (refused !== null) return refused;
    const { rsc = current?.resource } = constraint.attributes;
    if (current !== null && current.resource !== rsc) {
      return fail(call, Exit.exists, `The constraint ${current.id} belongs to ${current.resource}`);
    }
    if (command === "delete") {
      return current === null ? Exit.ok : await liftBan(current, options, call);
    }
    const ban = readBan(constraint);
    if (!ban.ok) return fail(call, Exit.unimplemented, ban.problem);
    const before = original === null ? ok(command === "patch" ? null : current) : readBan(original);
    if (!before.ok) return fail(call, Exit.unimplemented, before.problem);
    const conflict = command === "create" ? Exit.exists : Exit.outdated;
    return await storeBan({ ban: ban.value, before: before.value, conflict }, options, call);
  });
}
