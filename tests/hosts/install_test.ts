/** What `hb install` has put in its place: it works there, comes once, and goes again. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { bothSee, onHosts } from "./stage.ts";

onHosts(
  "hb install twice changes nothing; its parts work; it is not taken out while hb runs",
  {},
  async ({ n1 }) => {
    const again = await n1.hb("install");
    assertEquals(again.code, 0);
    assertNotMatch(again.output, /written|created/);
    assertMatch(again.output, /hb is running\./);

    const offered = await n1.run("bash", "-c", COMPLETE);
    assertEquals(offered.output, "status standby start stop\nn1 n2\nweb web-vip web-service\n");
    const manual = await n1.run("sh", "-c", "man -l /usr/local/share/man/man8/hb.8 2>&1");
    assertMatch(manual.output, /hb standby \[NODE\]/);
    assertMatch(await n1.shell("man cluster.toml 2>&1"), /auto_failback\n[^]*Default: false/);

    const refused = await n1.hb("install", "--uninstall");
    assertEquals(refused.code, 1);
    assertStringIncludes(refused.output, "first run: systemctl disable --now hb");
  },
);

onHosts("what an administrator had changed is kept, and what is his stays", {}, async ({ n2 }) => {
  const unit = "/etc/systemd/system/hb.service";
  await n2.shell(`echo '# mine' >>${unit}`);
  assertMatch((await n2.hb("install")).output, /hb\.service \(backup: .*hb\.service\.old\)/);
  assertMatch(await n2.shell(`cat ${unit}.old`), /# mine\n$/);
  assertEquals((await n2.run("systemd-analyze", "verify", "hb@web.service")).output, "");

  await n2.shell("systemctl disable --now hb && hb install --uninstall");
  assertEquals(
    await n2.shell("ls /etc/hb /usr/local/bin/hb 2>/dev/null || true"),
    "/etc/hb:\ncluster.toml\nkeys\n",
  );
});

onHosts(
  "hb install opens a firewall that is there, and closes it when it goes",
  {},
  async (hosts) => {
    const { n1 } = hosts;
    await n1.shell("systemctl start firewalld");
    const services = () => n1.shell("firewall-cmd --list-services");
    assertNotMatch(await services(), /\bhb\b/);
    assertMatch((await n1.hb("install")).output, /^opened: firewalld: 694\/udp/m);
    assertMatch(await services(), /\bhb\b/);
    assertMatch((await n1.hb("install")).output, /^already open: firewalld/m);
    await bothSee(hosts, "n1");
    await n1.shell("systemctl disable --now hb && hb install --uninstall");
    assertNotMatch(await services(), /\bhb\b/);
  },
);

/** What bash offers after `hb st`, `hb standby ` and `hb restart `. */
const COMPLETE = `. /usr/local/share/bash-completion/completions/hb
COMP_WORDS=(hb st); COMP_CWORD=1; _hb; echo "\${COMPREPLY[@]}"
COMP_WORDS=(hb standby n); COMP_CWORD=2; _hb; echo "\${COMPREPLY[@]}"
COMP_WORDS=(hb restart w); COMP_CWORD=2; _hb; echo "\${COMPREPLY[@]}"`;
