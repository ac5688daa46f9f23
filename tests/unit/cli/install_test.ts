/** The backups that `hb install` makes. */
import { assertEquals } from "@std/assert";
import { prepareHost } from "../../../src/cli/install/install.ts";
import { UNPACKAGED_INSTALL_LAYOUT } from "../../../src/cli/install/installed_files.ts";
import { withControlCharsEscapedInOutput } from "../../../src/cli/io.ts";
import { allCommands } from "../../../src/cli/mod.ts";
import { fakeIo } from "./fake_io.ts";

const UNIT = "/etc/systemd/system/hb.service";
const PAGE = "/usr/local/share/man/man8/hb.8";

Deno.test("an upgrade backs up a unit but no man page", async () => {
  const io = fakeIo({
    files: { [UNIT]: "0.9.0", [PAGE]: "0.9.0" },
    changes: {
      runTool: () => Promise.resolve({ status: 0, output: "" }),
    },
  });
  await prepareHost(
    {
      io: withControlCharsEscapedInOutput(io),
      layout: UNPACKAGED_INSTALL_LAYOUT,
      isTrial: false,
      changed: [],
      hasChanges: false,
    },
    { all: allCommands, run: () => Promise.resolve(0) },
  );
  assertEquals([...io.written.keys()].filter((path) => path.endsWith(".old")), [`${UNIT}.old`]);
  assertEquals(io.written.has(PAGE), true);
});
