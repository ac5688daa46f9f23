/** Tests which files the comparison reaches through the links of root and of other users. */
import { assert, assertEquals } from "@std/assert";
import { hashFiles } from "../../../src/files/mod.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";

const run: RunUtility = (argv, kept) => runHostUtility(argv, 60_000, kept);

/** `link UID TARGET NAME` makes a link. `own` belongs to user 1001. */
const TREE = `umask 022; chmod 755 .; mkdir etc public own; mkdir -m 700 private
touch private/secret public/page public/key own/file; chmod 600 public/key own/file
chown -R 1001 own; ln -s ../public/page private/alias
link() { ln -s "$2" "$3"; chown -h "$1" "$3"; }`;

/** The title, the layout, the hashed files, the link that is reported, and the selected path. */
const CASES: readonly (readonly [string, string, string, string | null, string?])[] = [
  ["root's link brings private files", "link 0 ../private etc/a", "a/alias a/secret", null],
  ["a user's link brings that user's files", "link 1001 ../own etc/a", "a/file", null],
  ["a user's link lists no private directory", "link 1001 ../private etc/a", "", "a"],
  ["a user's link brings root's public files", "link 1001 ../public etc/a", "a/page", "a"],
  ["a file in a private directory is not public", "link 1001 ../private/secret etc/a", "", "a"],
  ["a user's link brings no file of another user", "link 1002 ../own/file etc/a", "", "a"],
  ["root's link ends at a user's", "link 0 ../b etc/a; link 1001 private b", "", "a"],
  ["a user's link gains nothing by root's", "link 1001 ../b etc/a; link 0 private b", "", "a"],
  ["the rule applies above the path", "link 1001 .. etc/a", "", "a/private", "etc/a/private"],
  [
    "a user's link brings a private file that is selected anyway",
    "touch etc/site; chmod 600 etc/site; link 1001 site etc/a",
    "a site",
    null,
  ],
  ["a dangling link is no gap", "link 1001 gone etc/a; link 1001 b etc/b", "", null],
];

for (const [name, layout, expected, refused, path = "etc"] of CASES) {
  Deno.test({
    name,
    ignore: Deno.uid() !== 0,
    fn: async () => {
      const root = await Deno.makeTempDir({ dir: "/tmp" });
      try {
        const made = await run(["sh", "-ec", `cd ${root}; ${TREE}; ${layout}`], 4096);
        assertEquals(made, { status: 0, output: "" });
        const found = await hashFiles({ paths: [`${root}/${path}`], exclude: [], mounts: [] }, run);
        assert(found.ok);
        const { hashes, limit, hasRefusedLink } = found.value;
        const short = (text: string): string => text.replaceAll(`${root}/etc/`, "");
        assertEquals(short([...hashes.keys()].sort().join(" ")), expected);
        assertEquals(limit && short(limit).split(" ")[0], refused);
        assertEquals(hasRefusedLink, refused !== null);
      } finally {
        await Deno.remove(root, { recursive: true });
      }
    },
  });
}
