/** Whether a cluster.toml may be given to all nodes, and whether they are to take it. */
import { LONGEST_FILE, parseConfig, problemOf } from "../config/mod.ts";
import {
  type ClusterConfig,
  type Keys,
  type NodeName,
  ok,
  refuse,
  type Result,
  type Settings,
} from "../model/mod.ts";
import { givenOf } from "../reconfiguration/mod.ts";
import { applyFile, giveFile, givenDigest, verdictsOn } from "../settings/mod.ts";
import type { FileRequest } from "./input.ts";
import type { GivenFileView, Snapshot } from "./snapshot.ts";

export interface FileView {
  readonly self: NodeName;
  readonly settings: Settings;
  readonly config: ClusterConfig;
  readonly change: { readonly keys: Keys };
  readonly snapshot: () => Snapshot;
}

export function acceptFile(
  { kind, text }: FileRequest,
  { self, settings, config, change: { keys }, snapshot }: FileView,
  seconds: number,
): Result<Settings, string> {
  if (text.length > LONGEST_FILE) {
    return refuse(`the file has ${text.length} characters; the limit is ${LONGEST_FILE}`);
  }
  const parsed = parseConfig(text, "the file").config;
  const problem = parsed === null
    ? "the file has errors; run: hb check"
    : problemOf(config, parsed);
  if (problem !== null) return refuse(problem);
  const { quorum, nodes } = snapshot();
  if (!quorum.held) {
    return refuse(
      "this partition has no quorum, and other nodes may still use the active " +
        "configuration. Edit cluster.toml on each host, then run: systemctl reload hb",
    );
  }
  const file = givenOf(text, keys);
  if (kind === "giveFile") return ok(giveFile(settings, file, self, seconds));
  const given = viewGiven(settings);
  if (given?.digest !== file.digest) {
    return refuse("another file was sent to the nodes in the meantime");
  }
  const here = nodes.filter(({ because }) => because === "self" || because === "heard");
  const problems = here.flatMap(({ name }) => {
    const said = given.verdicts.find(({ node }) => node === name);
    if (said === undefined) return [`${name} has not validated the file yet`];
    return said.word === "cannot" ? [`${name} rejected the file: ${said.why}`] : [];
  });
  if (problems.length > 0) return refuse(problems.join("; "));
  return ok(applyFile(settings, file.digest, self, seconds));
}

/** The file that was given last, and what the nodes say of it; null: none was. */
export function viewGiven(settings: Settings): GivenFileView | null {
  const digest = givenDigest(settings);
  if (digest === null) return null;
  const verdicts = [...verdictsOn(digest, settings)].map(([node, { word, why }]) => ({
    node,
    word,
    why,
  }));
  return { digest, verdicts };
}
