/** Runs preflight commands through a real systemd. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { preflightShellCode, wasPreflightRefused } from "../../../src/daemon/mod.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { HB } from "../e2e/scenario.ts";

const touches = (file: string) => `[Service]\nType=oneshot\nExecStart=/bin/touch ${file}\n`;
const creates = (file: string) => `${touches(file)}[Unit]\nConditionPathExists=|!${file}\n`;

const FILES = {
  "/etc/systemd/system/app.service": String.raw`[Unit]
Wants=keygen.service migrate.service own.service
[Service]
ExecStart=/bin/sleep 999
RuntimeDirectory=app
Environment=PLAIN=1 "SPACED=a $b \\ \"c\" 100%%" LATER=unit
EnvironmentFile=/etc/app env
EnvironmentFile=-/etc/absent
`,
  "/etc/app env": "LATER=file\n",
  "/lib/systemd/system/keygen.service": `${creates("/etc/app.key")}Requires=migrate.service\n`,
  "/lib/systemd/system/migrate.service": touches("/etc/app.migrated"),
  "/etc/systemd/system/own.service": creates("/etc/app.own"),
  "/root/script": '#!/bin/sh\necho "<3>[$1]"; exit 3\n',
};

Deno.test("systemd runs a service's preflight", {
  ignore: await bootProblem() !== null,
}, async (t) => {
  const lab = await BootedLab.open(HB, 1);
  try {
    const [host] = lab.hosts as [BootedHost];
    for (const [path, text] of Object.entries(FILES)) {
      await host.write(path, text, path === "/root/script" ? 0o755 : 0o644);
    }
    await host.shell("systemctl daemon-reload");
    const codeOf = (...argv: string[]) =>
      preflightShellCode({ class: "systemd", type: "app" }, argv);
    const preflight = (...argv: string[]) => host.run("sh", "-c", codeOf(...argv));

    await t.step("a passing test starts nothing and logs nothing", async () => {
      assertEquals(await preflight("sh", "-c", "echo chatter"), { code: 0, output: "" });
      assertEquals(await host.shell("find /etc -name 'app.*' -not -name app.service"), "");
      assertNotMatch(await host.shell("journalctl --sync; journalctl"), /chatter|preflight/i);
    });
    await t.step("only a packaged unit that creates a missing file is started", async () => {
      assertEquals((await preflight("ls", "/etc/app.key")).code, 0);
      assertEquals(await host.shell("echo /etc/app.*"), "/etc/app.key\n");
    });
    await t.step("it has the service's environment", async () => {
      assertEquals(await preflight("printenv", "PLAIN", "SPACED", "LATER", "ABSENT"), {
        code: 1,
        output: '1\na $b \\ "c" 100%\nfile\n',
      });
    });
    await t.step("its arguments, output and status are unchanged", async () => {
      const word = "$PLAIN ${PLAIN} $$ %n * 'a' \\";
      assertEquals(await preflight("/root/script", word), { code: 3, output: `<3>[${word}]\n` });
      assertEquals((await preflight("absent")).code, 127);
      assertEquals((await preflight("sh", "-c", "kill -KILL $$")).code, 137);
    });
    await t.step("it leaves no unit, and does not disturb the running service", async () => {
      await host.shell("systemctl start app; touch /run/app/pid");
      assertEquals((await preflight("false")).code, 1);
      await host.shell("systemctl is-active app && ls /run/app/pid");
      assertEquals(await host.shell("systemctl list-units --all --no-legend 'hb-preflight*'"), "");
    });
    await t.step("a refusal by systemd is not a failure of the command", async () => {
      const { output } = await host.run(
        "sh",
        "-c",
        `DBUS_SYSTEM_BUS_ADDRESS=unix:path=/absent \
        SYSTEMCTL_FORCE_BUS=1 ${codeOf("true")}`,
      );
      assertEquals(wasPreflightRefused(output), true, output);
      assertMatch(output, /bus/);
    });
  } finally {
    await lab.close();
  }
});
