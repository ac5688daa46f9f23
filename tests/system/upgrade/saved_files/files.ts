/** Copies saved files from a node of a lab. */
import { sh } from "../../../../src/cli/ssh/host.ts";

/** The text of each file, by its relative path. */
export type Files = Map<string, string>;

/** The recorded deployments include this file, which is outside `compare`. */
export const NAMED_FILE = "/srv/named.conf";

/** Like `NAMED_FILE`, but the configuration already includes it at the set-up. */
export const ADOPTED_FILE = "/srv/adopted.conf";

/** This file has an ACL, and the first deployment removes it. */
export const REMOVED_FILE = "/etc/nginx/removed.conf";

interface Node {
  shell(script: string): Promise<string>;
}

/** Reads all files under `root/path`, except the space that hb reserves for its next write. */
export async function readFiles(node: Node, root: string, path: string = "."): Promise<Files> {
  const names = await node.shell(sh`cd ${root} && find ${path} -type f ! -name '*.new' | sort`);
  const files: Files = new Map();
  for (const name of names.match(/.+/g) ?? []) {
    files.set(name.replace(/^\.\//, ""), await node.shell(sh`cat ${root}/${name}`));
  }
  return files;
}
