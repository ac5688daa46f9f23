/** The web example and a mail alert under Debian's SELinux policy, in enforcing mode. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { DenialWatch } from "../field/denials.ts";
import {
  awaitServingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  writeHostNameWebPages,
} from "./lab/scenario.ts";

const ALERT = '\n[[alert]]\nname = "ops"\nmail = ["root@localhost"]\ntimeout = "2m"\n';

/** The guests boot in permissive mode, because their first boot created unlabelled files. */
const ENFORCE = `
find /etc /root /var /tmp -xdev -context '*:unlabeled_t:*' -print0 | restorecon -0 -f -
setsebool allow_execmem on
systemctl start postfix
setenforce 1
systemctl start auditd`;

const IS_READY = `import json, sys
nodes = [node["readiness"] for node in json.load(sys.stdin)["snapshot"]["nodes"]]
assert all(n["verified"] and not n["failed"] + n["inconclusive"] for n in nodes), nodes`;

/** The default site reports a file that nginx cannot examine as missing. */
const PROVOKE_DENIAL = `
echo secret >/var/www/html/denied
chcon -t shadow_t /var/www/html/denied
systemctl restart nginx
curl -s http://127.0.0.1/denied`;

scenario(
  "with SELinux in enforcing mode, the example web cluster fails over and sends a mail alert",
  {
    kernelOptions: "security=selinux noautorelabel",
  },
  async (lab) => {
    await Promise.all(lab.guests.map((guest) => guest.sh(ENFORCE)));
    await writeHostNameWebPages(lab.guests);
    await installHb(lab.guests, await readExampleConfig("cluster") + ALERT);
    await startHb(lab.guests);
    const active = await awaitServingGuest(lab, lab.guests);
    const standby = lab.guest(3 - active.number);
    // The preflight must pass in its confinement, and leave no PID file.
    await standby.until(`hb status --json | python3 -c '${IS_READY}'`);
    assertEquals(await standby.sh("find /run -maxdepth 1 -name nginx.pid"), "");
    await active.powerOff();
    await awaitServingGuest(lab, [standby]);
    await standby.until(`grep -E '^Subject: .*Node declared dead: ${active.name}' /var/mail/root`);

    assertEquals(await standby.sh("getenforce"), "Enforcing");
    assertMatch(await standby.sh("ps -o label= -C hb"), /:initrc_t:/);
    assertMatch(await standby.sh("ps -o label= -C nginx"), /:httpd_t:/);
    assertNotMatch(
      await standby.sh("cat /var/log/audit/audit.log"),
      /denied .*scontext=\S+:initrc_t:/,
    );

    // The field test relies on this watch.
    await standby.sh("systemctl stop hb");
    const watch = await DenialWatch.start(standby);
    assertMatch(await standby.sh(PROVOKE_DENIAL), /404 Not Found/);
    await watch.collect();
    assertEquals(watch.verdict().state, "FAILED");
    assertMatch(watch.verdict().note, /scontext=httpd_t tcontext=shadow_t/);
  },
);
