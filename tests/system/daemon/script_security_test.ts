/** `if_insecure` applies only to root, so these tests need it. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { withCheck } from "../../unit/daemon/check_agent_rig.ts";
import { Fixture } from "../../unit/daemon/notify_fixture.ts";

const test = (name: string, fn: () => Promise<void>) =>
  Deno.test({ name, ignore: Deno.uid() !== 0, fn });

test("with if_insecure, root runs no program that another user can modify", async () => {
  await withCheck(async ({ act, reportedValues, dir }) => {
    const path = `${dir}/a b/check`;
    const runs = async (params: Readonly<Record<string, string>>): Promise<boolean> => {
      await act("start", { command: `"${path}" now`, ...params });
      return await Deno.remove(`${dir}/now`).then(() => true, () => false);
    };
    await Deno.mkdir(`${dir}/a b`, { mode: 0o755 });
    await Deno.writeTextFile(path, `#!/bin/sh\ntouch ${dir}/$1; exit 1`, { mode: 0o755 });
    assertEquals(await runs({ if_insecure: "pass" }), true);
    await Deno.chmod(`${dir}/a b`, 0o777);
    assertEquals(await runs({ if_insecure: "pass" }), false);
    assertEquals(await runs({ if_insecure: "fail", user: "root" }), false);
    assertEquals(await runs({}), true);
    await act("start", { command: "exit 1", if_insecure: "pass" });
    await act("start", { command: `${dir}/absent`, if_insecure: "pass" });
    await Deno.chmod(dir, 0o755);
    await act("start", { command: `"${path}" now`, if_insecure: "pass", user: "nobody" });
    assertEquals(reportedValues(), "0 1 0 0 0 0 0");
  });
});

test("with if_insecure, root runs no script that another user can modify", async () => {
  const fixture = new Fixture();
  const scripts = [0o755, 0o757].map((mode) => {
    const path = `${fixture.directory}/${mode.toString(8)}`;
    Deno.writeTextFileSync(path, `#!/bin/sh\necho \${0##*/} >>${fixture.directory}/calls`);
    Deno.chmodSync(path, mode);
    return `[[notify]]\nresource = "web"\non = ["BACKUP"]\ncommand = ["${path}"]
user = "root"\nif_insecure = "skip"\n`;
  });
  fixture.start(scripts.join(""));
  await fixture.play(["stopped", { up: "1" }]);
  await fixture.logged(3);
  assertStringIncludes(fixture.log[1]!, "Insecure script");
  assertEquals((await fixture.finish()).match(/75\d/g)?.join(), "755");
});
