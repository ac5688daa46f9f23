/** The trust rule gives one result in the shell, on this host and through a host's utilities. */
import { assertEquals } from "@std/assert";
import { FileTrust } from "../../../src/files/file_trust.ts";
import { isReadableByOthers, isTrusted, trustShellCode } from "../../../src/files/paths/mod.ts";
import { walkLocally } from "../../../src/host/mod.ts";
import { grant } from "../../unit/cli/acl.ts";

/** The shell code that prepares a directory, the path within it, and whether that is trusted. */
const TABLE: readonly (readonly [string, string, boolean, acl?: string])[] = [
  ["touch f", "f", true],
  ["touch f; chmod 775 f", "f", true],
  ["touch f; chmod 775 f; chgrp 7 f", "f", false],
  ["touch f; chmod 646 f", "f", false],
  ["touch f; chmod 1666 f", "f", false],
  ["touch f; chown 7 f", "f", false],
  ["touch f", "f", false, "f"],
  ["mkdir d; touch d/f", "d/f", false, "d"],
  ["mkdir -m 775 d; touch d/f", "d//./f", true],
  ["mkdir d; touch d/f; chown 7 d", "d/f", false],
  ["mkdir d", "d/missing/f", true],
  ["mkdir d; chown 7 d", "d/missing", false],
  ["mkdir -m 1777 d; touch d/f", "d/f", true],
  ["mkdir -m 1777 d; touch d/f; chown 7 d/f", "d/f", false],
  ["mkdir -m 1777 d", "d/missing", false],
  ["mkdir -m 1777 d", "d", false],
  ["mkdir -m 1777 d; touch d/f; ln -s d l", "l/f", true],
  ["mkdir -m 1777 d; ln -s d l", "l/missing", false],
  ["mkdir -m 1777 d; ln -s . d/l", "d/l", false],
  ["touch f; ln -s $PWD/f l", "l", true],
  ["touch f; ln -s f l; chown -h 7 l", "l", false],
  ["touch f; mkdir -m 777 d; ln -s ../f d/m; ln -s d/m l", "l", false],
  ["mkdir -p d/e; touch f d/f; chown 7 d/f; ln -s d/e l", "l/../f", false],
  ["mkdir -p d/e; touch f d/f; chown 7 f; ln -s d/e l", "l/../f", true],
  ["ln -s missing l", "l", true],
  ["ln -s l l", "l", false],
  ["mkdir 'a *'; touch 'a */f'; ln -s 'a *' '[l]'; chown 7 'a */f'", "[l]/f", false],
];

const shell = (script: string, cwd?: string): Promise<Deno.CommandOutput> =>
  new Deno.Command("sh", { args: ["-c", script], cwd }).output();

const host: ConstructorParameters<typeof FileTrust>[0] = {
  run: async (script) => new TextDecoder().decode((await shell(script)).stdout),
  succeeds: async (script) => (await shell(script)).success,
  read: (path) => Deno.readTextFile(path),
  fail: (problem) => {
    throw new Error(problem);
  },
};

const ignore = Deno.uid() !== 0;

Deno.test("the shell and hb agree on which paths only root can change", { ignore }, async () => {
  for (const [script, name, expected, acl] of TABLE) {
    const root = await Deno.makeTempDir();
    try {
      assertEquals((await shell(`set -e; umask 022; ${script}`, root)).code, 0);
      if (acl !== undefined) grant(`${root}/${acl}`, "access");
      const path = `${root}/${name}`;
      const found = {
        shell: await host.succeeds(trustShellCode(path)),
        local: isTrusted(walkLocally(path)),
        remote: await new FileTrust(host).test(path),
      };
      assertEquals(found, { shell: expected, local: expected, remote: expected }, script);
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  }
});

Deno.test("an ACL exposes a file of root's group, until chmod masks it", { ignore }, async () => {
  const path = await Deno.makeTempFile();
  const judge = async (mode: number): Promise<readonly boolean[]> => {
    await Deno.chmod(path, mode);
    const found = walkLocally(path);
    return [isTrusted(found), isReadableByOthers(found.way, { uid: 0, gid: 0 })];
  };
  try {
    assertEquals(await judge(0o660), [true, false]);
    grant(path, "access");
    assertEquals(await judge(0o660), [false, true]);
    assertEquals(await judge(0o640), [true, true]);
    assertEquals(await judge(0o600), [true, false]);
  } finally {
    await Deno.remove(path);
  }
});
