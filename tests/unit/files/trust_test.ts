/** Checks of the permissions on a file and its parent directories. */
import { assertEquals } from "@std/assert";
import {
  explainUntrustedPath,
  isReadableByOthers,
  type PathPermissions,
} from "../../../src/files/paths/mod.ts";

const ROOT = { uid: 0, gid: 0 };

/**
 * Parses strings such as `/etc 755 0:0` (path, mode, uid:gid), one for each component of a path. An
 * entry for `/`, writable only by root, is added first.
 */
const way = (...lines: readonly string[]): readonly PathPermissions[] =>
  ["/ 755 0:0", ...lines].map((line) => {
    const [, path = "", mode = "", uid, gid] = /^(\S+) (\d+) (\d+):(\d+)$/.exec(line) ?? [];
    return { path, mode: parseInt(mode, 8), uid: Number(uid), gid: Number(gid) };
  });

const judged = (...lines: readonly string[]) => explainUntrustedPath(way(...lines), ROOT);

Deno.test("a file is trusted if only root can write to it and to its parent directories", () => {
  assertEquals(judged("/etc 755 0:0", "/etc/init.d 755 0:0", "/etc/init.d/a 755 0:0"), null);
  assertEquals(judged("/a 775 0:0", "/a/b 770 0:0"), null, "the group root is root's");
});

Deno.test("if other users can modify a file or a parent directory, hb names the first such path and the command that fixes it", () => {
  assertEquals(
    judged("/srv 777 0:0", "/srv/a 755 1000:0"),
    "/srv is world-writable (mode 0777); chmod o-w /srv",
  );
  assertEquals(
    judged("/srv 775 0:33", "/srv/a 755 0:0"),
    "/srv is writable by group 33 (mode 0775); chmod g-w /srv",
  );
  assertEquals(
    judged("/srv 755 0:0", "/srv/a 755 7:0"),
    "/srv/a belongs to user 7; chown root /srv/a",
  );
});

Deno.test("a file in a world-writable sticky directory is trusted if root owns both the directory and the file", () => {
  assertEquals(judged("/tmp 1777 0:0", "/tmp/a 755 0:0"), null);
  assertEquals(
    judged("/tmp 1777 0:0", "/tmp/a 755 9:0"),
    "/tmp/a belongs to user 9; chown root /tmp/a",
  );
  assertEquals(
    judged("/tmp 1777 9:0", "/tmp/a 755 0:0"),
    "/tmp belongs to user 9; chown root /tmp",
  );
});

Deno.test("a file is trusted if it belongs to the user and group that hb runs as, or if its owner is unknown", () => {
  const self = { uid: 1000, gid: 1000 };
  assertEquals(explainUntrustedPath(way("/home/a 775 1000:1000"), self), null);
  assertEquals(
    explainUntrustedPath([{ path: "/a", mode: 0o775, uid: null, gid: null }], self),
    null,
  );
});

Deno.test("a file counts as readable by others if it is world-readable or a non-root group can read it", () => {
  const open = (mode: string, gid = 0) =>
    isReadableByOthers(way("/etc 755 0:0", `/etc/a ${mode} 0:${gid}`), ROOT);
  assertEquals(["600", "640", "644", "604"].map((mode) => open(mode)), [false, false, true, true]);
  assertEquals(["600", "640"].map((mode) => open(mode, 33)), [false, true]);
  assertEquals(isReadableByOthers([], ROOT), false);
});
