/** The symlinks that `hb install` creates and removes. */
import { assertEquals, assertMatch } from "@std/assert";
import { createCommandSymlinks, removeCommandSymlinks } from "../../../src/cli/install/links.ts";
import { UNPACKAGED_INSTALL_LAYOUT } from "../../../src/cli/install/installed_files.ts";
import { withControlCharsEscapedInOutput } from "../../../src/cli/io.ts";
import { fakeIo } from "./fake_io.ts";

const HB = "/usr/local/bin/hb";
const EXISTING = { "/usr/local/sbin/cibadmin": HB, "/usr/sbin/crm_node": "/opt/crm_node" };

function host(failure: string | null = null) {
  const links = new Map(Object.entries(EXISTING));
  const paths = [HB, "/usr/sbin/pcs", "/usr/bin/crm", ...links.keys()];
  const io = fakeIo({
    files: Object.fromEntries(paths.map((path) => [path, "program"])),
    changes: {
      readLink: (path) => Promise.resolve(links.get(path) ?? null),
      createLink: (target, path) => {
        if (failure === null) links.set(path, target);
        return Promise.resolve(failure);
      },
      removeFile: (path) => Promise.resolve(links.delete(path) ? null : "not a link"),
    },
  });
  return {
    links,
    io,
    job: {
      io: withControlCharsEscapedInOutput(io),
      layout: UNPACKAGED_INSTALL_LAYOUT,
      isTrial: false,
      changed: [],
      hasChanges: false,
    },
  };
}

Deno.test("hb install creates a tool's symlink only if no other program has that name, and hb uninstall removes only hb's symlinks", async () => {
  const { links, io, job } = host();
  await createCommandSymlinks(job);
  const names = ["hb", "cibadmin", "crmadmin", "pcs", "crm", "crm_node", "hb_standby"];
  assertEquals(names.filter((name) => links.get(`/usr/sbin/${name}`) === HB), names.slice(0, 3));
  assertEquals(io.printed.at(-1), "not linked (another program exists): crm, crm_node, pcs");
  assertEquals(await removeCommandSymlinks(job), null);
  assertEquals(Object.fromEntries(links), EXISTING);
});

Deno.test("a dry run creates no link", async () => {
  const { links, io, job } = host();
  await createCommandSymlinks({ ...job, isTrial: true });
  assertMatch(io.printed.join("\n"), /^would be linked in \/usr\/sbin: hb, /);
  assertEquals(Object.fromEntries(links), EXISTING);
});

Deno.test("hb install warns if it cannot create symlinks because /usr is read-only", async () => {
  const { io, job } = host("read-only file system");
  await createCommandSymlinks(job);
  assertMatch(io.complaints.join("\n"), /^warning: Cannot link \/usr\/sbin\/hb .*read-only/);
});
