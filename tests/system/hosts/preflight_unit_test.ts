/** Runs preflight commands through a real systemd. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import {
  hasPreflightTimedOut,
  preflightShellCode,
  wasPreflightRefused,
} from "../../../src/daemon/mod.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { HB } from "../e2e/scenario.ts";

const touches = (file: string) => `[Service]\nType=oneshot\nExecStart=/bin/touch ${file}\n`;
const creates = (file: string) => `${touches(file)}[Unit]\nConditionPathExists=|!${file}\n`;

const FILES = {
  "/etc/systemd/system/app.service": String.raw`[Unit]
Wants=keygen.service migrate.service own.service
[Service]
Type=exec
ExecStart=/bin/sleep 999
RuntimeDirectory=app
LimitNOFILE=1500:3000
LimitAS=1G:infinity
Environment=PLAIN=1 "SPACED=a $b \\ \"c\" 100%%" LATER=unit
EnvironmentFile=/etc/app env
EnvironmentFile=-/etc/absent
`,
  "/etc/app env": "LATER=file\n",
  "/lib/systemd/system/keygen.service": `${creates("/etc/app.key")}Requires=migrate.service\n`,
  "/lib/systemd/system/migrate.service": touches("/etc/app.migrated"),
  "/etc/systemd/system/own.service": creates("/etc/app.own"),
  "/etc/systemd/system/web.service": `[Service]
User=www-data
ExecStart=/srv/bin/nginx
Environment=PATH=/opt/venv/bin DATA=/srv/web PYTHONPATH=/usr/lib:/srv/web NODE_PATH=/srv/bin
EnvironmentFile=/etc/web/*.env
EnvironmentFile=/srv/web/inside
`,
  "/root/script": '#!/bin/sh\necho "<3>[$1]"; exit 3\n',
};

/** Each file of web.service sets one variable. Only root can modify the first. */
const WEB_FILES = String.raw`mkdir /etc/web /srv/web /srv/bin; cd /etc/web
for name in root owner group world; do echo FROM_$name=1 >$name.env; done
echo FROM_inside=1 >/srv/web/inside; echo FROM_link=1 >/srv/web/linked; ln -s ../../srv/web/linked link.env
chown www-data owner.env /srv/web; chgrp www-data group.env; chmod g+w group.env; chmod o+w world.env
install -m 666 /dev/null /srv/seen
printf '#!/bin/sh\nPATH=/bin:/usr/bin; env | sed "s/^/$(id -u) /" >>/srv/seen; exit 1\n' >/srv/bin/record
chmod 755 /srv/bin/record; cp /srv/bin/record /srv/bin/nginx`;

/** Imitates systemd 239, for which ExecStartEx is an unknown property. */
const OLD_SYSTEMCTL = `#!/bin/bash\nexec /bin/systemctl "\${@//ExecStartEx/Unknown}"\n`;

// RHEL's /bin/sh is bash.
for (const shell of ["dash", "bash"]) {
  Deno.test(`systemd runs a service's preflight, with ${shell}`, {
    ignore: await bootProblem() !== null,
  }, (t) => play(t, shell));
}

async function play(t: Deno.TestContext, shell: string): Promise<void> {
  const lab = await BootedLab.open(HB, 1);
  try {
    const [host] = lab.hosts as [BootedHost];
    for (const [path, text] of Object.entries(FILES)) {
      await host.write(path, text, path === "/root/script" ? 0o755 : 0o644);
    }
    await host.shell(`ln -sf ${shell} /bin/sh; systemctl daemon-reload`);
    const codeOf = (...argv: string[]) =>
      preflightShellCode({ class: "systemd", type: "app" }, argv, null);
    const preflight = (...argv: string[]) => host.run("sh", "-c", codeOf(...argv));

    await t.step("an update of systemd during the test does not end it", async () => {
      const once = "mkdir /run/updated && systemctl daemon-reexec && sleep 1; :";
      assertEquals(await preflight("sh", "-c", once), { code: 0, output: "" });
    });

    await t.step("a passing test starts nothing and logs nothing", async () => {
      assertEquals(await preflight("sh", "-c", "echo chatter"), { code: 0, output: "" });
      assertEquals(await preflight("sh", "-c", '[ -z "$PLAIN" ]'), { code: 0, output: "" });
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
        output: '1\na $b \\ "c" 100%\nfile\nwithout the variables of app.service: exit status 1\n',
      });
    });
    await t.step("its arguments, output and status are unchanged", async () => {
      const word = "$PLAIN ${PLAIN} $$ %n * 'a' \\";
      assertEquals(await preflight("/root/script", word), { code: 3, output: `<3>[${word}]\n` });
      assertEquals((await preflight("absent")).code, 127);
      assertEquals((await preflight("sh", "-c", "kill -KILL $$")).code, 137);
    });
    await t.step("it has the unit's file limit, and a syntax test its memory limit", async () => {
      await host.write(
        "/root/nginx",
        "#!/bin/sh\necho $(ulimit -Sn; ulimit -Hn; ulimit -v); exit 1",
        0o755,
      );
      assertEquals((await preflight("/root/nginx")).output, "1500 3000 1048576\n");
      assertEquals((await preflight("sh", "/root/nginx")).output, "1500 3000 unlimited\n");
    });
    await t.step("only hb's own time limit counts as a timeout", async () => {
      const slow = await host.run(
        "sh",
        "-c",
        codeOf("sleep", "9").replace(" other 60 ", " other 1 "),
      );
      assertEquals(hasPreflightTimedOut(slow.output), true, slow.output);
      const direct = preflightShellCode({ class: "hb", type: "vip" }, ["sleep", "9"], null);
      const { output } = await host.run("sh", "-c", direct.replace(" 60 ", " 1 "));
      assertEquals(hasPreflightTimedOut(output), true, output);
      const own = await preflight("timeout", "0.1", "sleep", "9");
      assertEquals([own.code, hasPreflightTimedOut(own.output)], [124, false]);
    });
    await t.step("it leaves no unit, and does not disturb the running service", async () => {
      await host.shell("systemctl start app; touch /run/app/pid");
      assertEquals((await preflight("false")).code, 1);
      await host.shell("systemctl is-active app && ls /run/app/pid");
      assertEquals(await host.shell("systemctl list-units --all --no-legend 'hb-preflight*'"), "");
    });

    await host.shell(WEB_FILES);
    const ofWeb = (...argv: string[]) =>
      host.run("sh", "-c", preflightShellCode({ class: "systemd", type: "web" }, argv, null));
    const seen = async () =>
      (await host.shell(String.raw`grep -oE '^\w+ (FROM_\w+|DATA|\w+PATH)' /srv/seen |
        LC_ALL=C sort -u; : >/srv/seen`)).trim().split("\n");

    await t.step("root gets no variable that another user controls", async () => {
      const { code, output } = await ofWeb("/srv/bin/record");
      assertEquals([code, await seen()], [1, ["0 DATA", "0 FROM_root", "0 NODE_PATH"]]);
      assertMatch(output, /owner\.env.*PYTHONPATH/);
    });
    await t.step("a server's syntax test runs only as the unit's user", async () => {
      assertEquals((await ofWeb("/srv/bin/nginx", "-t", "-c", "/srv/web/conf")).code, 1);
      assertEquals((await seen()).map((line) => line.split(" ")[0]), Array(9).fill("33"));
    });
    await t.step("another command passes with the unit's variables, or without", async () => {
      assertEquals((await ofWeb("sh", "-c", '[ -r /etc/shadow ] && [ -d "$DATA" ]')).code, 0);
      assertEquals((await ofWeb("sh", "-c", "grep -q root /etc/shadow")).code, 0);
      const { code, output } = await ofWeb("sh", "-c", "grep -q root /etc/absent");
      assertEquals(code, 127);
      assertMatch(output, /absent: No such file/);
    });
    await t.step("a syntax test runs as root if a prefix of ExecStart overrides User", async () => {
      const dropIn = "/etc/systemd/system/web.service.d/start.conf";
      const userWith = async (prefix: string, mode = 0o644) => {
        const start = "ExecStart=\nExecStart=+/bin/replaced\nExecStart=\nExecStart=";
        await host.write(dropIn, `[Service]\n${start}${prefix}/srv/bin/nginx +!\n`, mode);
        await host.shell("systemctl daemon-reload");
        await ofWeb("/srv/bin/nginx");
        return (await seen())[0]?.split(" ")[0];
      };
      await host.shell(
        "mkdir /etc/systemd/system/web.service.d; sed -i 's/; exit 1//' /srv/bin/nginx",
      );
      assertEquals(await userWith("+"), "0");
      await host.write("/usr/local/bin/systemctl", OLD_SYSTEMCTL, 0o755);
      for (const prefix of ["+", "-!"]) assertEquals(await userWith(prefix), "0", prefix);
      for (const prefix of ["", "!!"]) assertEquals(await userWith(prefix), "33", prefix);
      assertEquals(await userWith("+", 0o666), "33");
      await host.shell("rm /usr/local/bin/systemctl");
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
}
