/** Tests the role in config/ansible with a real Ansible. n3 is the control node. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { fileURLToPath } from "node:url";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { codeBlocks, readPage, ROOT } from "../../contracts/docs/markdown.ts";
import { EVENTUAL_TIMEOUT_MS, HB, RELAXED, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { replaceEach } from "../../support/lab/examples.ts";
import { manualSetupSteps, withLabNamesAndAddresses } from "./readme_steps.ts";
import { enableSsh } from "./ssh_access.ts";
import { awaitBothReportActive, bareHostScenario, serveHostName } from "./host_scenario.ts";

const IN_PROJECT = "cd /srv; export LC_ALL=C.UTF-8 HOME=/root ANSIBLE_PIPELINING=1 " +
  "ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_VAULT_PASSWORD_FILE=/etc/ssh/password";

bareHostScenario(
  "the Ansible role installs, validates and reloads, and is idempotent",
  async (lab) => {
    const [n1, n2, control] = lab.hosts as [BootedHost, BootedHost, BootedHost];
    const onBoth = (script: string) => Promise.all([n1, n2].map((host) => host.shell(script)));
    await enableSsh(lab.hosts);
    // Ansible cannot discover Python if the login prints a greeting.
    await onBoth("rm ~deploy/.bashrc");
    await Promise.all([n1, n2].map(serveHostName));

    const [config = ""] = codeBlocks(manualSetupSteps(), "toml");
    const [prepare, preview, deploy] = codeBlocks(
      withLabNamesAndAddresses(readPage("docs/start/ansible.md")),
      "sh",
    );
    assert(prepare && preview && deploy, "the manual lacks a step");
    const role = await runOrThrow([
      "sh",
      "-c",
      'tar -cC "$0" config/ansible | base64',
      fileURLToPath(ROOT),
    ]);
    await control.write("/srv/role.tar", role);
    await control.shell("cd /srv; base64 -d role.tar | tar -x; mkdir dist");
    await control.copy(HB[0], "/srv/dist/hb", 0o755);
    await control.write("/srv/cluster.toml", config);
    await control.shell(`set -e; ${IN_PROJECT}\n${prepare}`);
    const files = "/srv/config/ansible/files";
    const [key = ""] = (await control.shell(`cat ${files}/keys`)).trim().split(/\s/).slice(-1);
    assert(key.length >= 32);
    await control.shell(`${IN_PROJECT}; ansible-vault encrypt ${files}/keys`);

    /** Runs the playbook, and returns the names of the tasks that changed a host. */
    async function play(
      command: string,
      expected = 0,
    ): Promise<{ changed: string[]; output: string }> {
      const script = `${IN_PROJECT}; cd config/ansible; ${command.trim()} -u deploy --diff -vvv`;
      const { output, code } = await control.run("sh", "-c", script);
      assertEquals(code, expected, output.match(/^fatal: [^]*?^}/m)?.[0] ?? output);
      assert(!output.includes(key), "the output contains the key");
      assertEquals(await onBoth("find /usr/local -name 'hb-ansible.*'"), ["", ""]);
      const changed = output.split(/^TASK \[hb : /m).filter((task) => /^changed: /m.test(task))
        .map((task) => task.slice(0, task.indexOf("]")));
      console.log(command.trim(), changed);
      return { changed, output };
    }

    assert((await play(preview)).changed.includes("Check the installation"));
    await onBoth("test ! -e /etc/hb && test ! -e /usr/local/bin/hb");

    await play(deploy);
    await awaitBothReportActive({ n1, n2 }, "n1");
    const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
    await until("n1 serves", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
    const processes = () => onBoth("systemctl show -p MainPID hb nginx");
    const before = await processes();
    assertEquals((await play(deploy)).changed, []);

    // Only n2 lacks the interface of the new link, but n1 must not install the file either.
    await n1.shell(`ip link add extra type veth peer name far; ip link set far up
      ip link set extra up; ip address add 198.51.100.1/24 broadcast + dev extra`);
    await control.write(
      `${files}/cluster.toml`,
      `${config}\n[[link]]\nkind = "bcast"\ninterface = "extra"\nport = 695\n`,
    );
    const refused = await play(deploy, 2);
    assertMatch(refused.output, /^fatal: \[n2\][^]*extra/m);
    assertEquals(await onBoth("cat /etc/hb/cluster.toml"), [config, config]);
    assertStringIncludes(refused.output, "Another host has not accepted the files");

    // Jinja's error message quotes the whole template.
    await control.write(`${files}/cluster.toml`, `${config}\n# {{.State.Running}} ${key}\n`);
    assertStringIncludes((await play(preview, 2)).output, "Cannot render files/cluster.toml");

    // Simulate an interrupted Ansible run, which left the new cluster.toml on n2 without reloading
    // hb.
    const edited = config.replace("[cluster]", '[cluster]\ndeadtime = "7s"');
    await control.write(`${files}/cluster.toml`, edited);
    await n2.write("/etc/hb/cluster.toml", edited, 0o600);
    assertEquals((await play(deploy)).changed, ["Copy the configuration", "Reload hb"]);
    const isActive = async () =>
      (await onBoth("hb config")).every((text) => text.includes('deadtime = "7s"'));
    await until("both nodes use the new deadtime", EVENTUAL_TIMEOUT_MS, isActive);

    // Change a padding byte in the ELF header, so that the executable gets a different checksum.
    // The running daemons must switch to the new executable through a reload, not a restart.
    await control.shell(`printf x | dd of=${files}/hb bs=1 seek=15 conv=notrunc`);
    assert((await play(deploy)).changed.includes("Reload hb"));
    const [wanted] = (await control.shell(`sha256sum <${files}/hb`)).split(" ");
    for (const sum of await onBoth("sha256sum /proc/$(systemctl show -P MainPID hb)/exe")) {
      assertEquals(sum.split(" ")[0], wanted);
    }
    assertEquals((await play(preview)).changed, []);
    assertEquals(await processes(), before);

    await n1.shell("hb set defaults.failure_timeout 11m");
    assertStringIncludes((await play(deploy, 2)).output, "-e hb_overwrite=cluster.toml");
    await onBoth("grep -q 11m /etc/hb/cluster.toml");

    // A check with a wrong port fails the play, and the service stays in place.
    await control.write(
      `${files}/cluster.toml`,
      replaceEach(edited, { "[vip]/": "[vip]:81/" }),
    );
    assertStringIncludes(
      (await play(`${deploy.trim()} -e hb_wait=6 -e hb_overwrite=cluster.toml`, 2)).output,
      "A health check does not pass",
    );
    assertEquals(await processes(), before);
    assertEquals(probe.firstFrom("n2", 0), null);

    // A node that starts with another key cannot join.
    await n2.shell("systemctl stop hb");
    await control.shell(`/srv/dist/hb keygen >${files}/keys`);
    const alone = await play(`${deploy.trim()} --limit n2 -e hb_wait=6`, 2);
    assertStringIncludes(alone.output, "The node has not joined the cluster");
  },
  3,
);
