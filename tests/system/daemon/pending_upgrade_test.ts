/** Replaces a running executable, as an upgrade does. A shell stands in for the old daemon. */
import { assertEquals } from "@std/assert";
import { isUpgradePending } from "../../../src/host/facts/pending_upgrade.ts";

for (const [command, expected] of [["run", true], ["top", false]] as const) {
  Deno.test(`an upgrade is ${expected ? "" : "not "}pending while the replaced executable runs hb ${command}`, async () => {
    const cwd = await Deno.makeTempDir();
    const hb = `${cwd}/hb`;
    await Deno.copyFile("/bin/sh", hb);
    await Deno.writeTextFile(`${cwd}/${command}`, "read -r line");
    const old = new Deno.Command(hb, { args: [command], cwd, stdin: "piped" }).spawn();
    try {
      assertEquals(isUpgradePending(hb), false);
      await Deno.copyFile("/bin/sh", `${hb}.new`);
      await Deno.rename(`${hb}.new`, hb);
      assertEquals(isUpgradePending(hb), expected);
      assertEquals(isUpgradePending(`${cwd}/other`), false);
    } finally {
      await old.stdin.close();
      await old.status;
      await Deno.remove(cwd, { recursive: true });
    }
    assertEquals(isUpgradePending(hb), false);
  });
}
