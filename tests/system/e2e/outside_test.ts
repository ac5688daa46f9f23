/**
 * Tests two auxiliary features of the daemon: supervised [[run]] programs, and the status port with
 * TLS and a token.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  type DemoLab,
  labClusterToml,
  type LabNode,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { withCertificate } from "../daemon/certificate.ts";
import { EVENTUAL_TIMEOUT_MS, HB, scenario } from "./scenario.ts";

/** Configures a cluster without resources, with `more` as additional lines. */
const configure = (lab: DemoLab, more: string): Promise<void> =>
  lab.configure(labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    groups: [],
    defaults: `monitor = "1s"\n${more}`,
  }));

scenario(
  "exactly one instance of a [[run]] program runs after the daemon is killed or re-executed",
  { nodes: 1 },
  async (lab) => {
    const n1 = lab.node(1);
    const program = `${lab.directory}/hb`;
    await Deno.copyFile(HB[0], program);
    n1.executable = [program];
    const file = `${lab.directory}/begun`;
    const script = `echo $$ >>${file}; exec sleep 100000`;
    const begun = () => {
      try {
        return Deno.readTextFileSync(file).trimEnd().split("\n").length;
      } catch {
        return 0;
      }
    };
    const alive = () => n1.processes("sleep").length;
    await configure(
      lab,
      `[[run]]\nname = "watch"\nuser = "root"\ncommand = ["/bin/sh", "-c", "${script}"]`,
    );
    const runs = (times: number) =>
      until(
        `start ${times}`,
        EVENTUAL_TIMEOUT_MS,
        () => begun() === times && alive() === 1,
        () => n1.diagnostics(),
      );
    n1.start();
    await runs(1);
    assertMatch((await n1.hb("status")).output, /\* watch \(user root\): running for/);
    await n1.killDaemon();
    assertEquals(alive(), 1);
    n1.start();
    await runs(2);

    // Replace the executable, so that SIGHUP makes the daemon re-execute itself. The daemon keeps
    // its PID, so it must still reap the children that it started before the exec.
    await Deno.copyFile(program, `${program}.new`);
    await Deno.rename(`${program}.new`, program);
    n1.signal("SIGHUP");
    await runs(3);
    const states = () => n1.shell(`ps --ppid ${n1.processes("hb").join()} -o stat= || true`);
    await until(
      "none is left as a zombie",
      EVENTUAL_TIMEOUT_MS,
      async () => !/Z/.test(await states()),
    );

    await configure(lab, "");
    n1.signal("SIGHUP");
    await until(
      "the program has exited",
      EVENTUAL_TIMEOUT_MS,
      () => alive() === 0,
      () => n1.diagnostics(),
    );
    assertEquals(await n1.stop(), 0);
  },
);

const TOKEN = "0123456789abcdef0123";

scenario(
  "the status port uses TLS, requires the token, and loads a renewed certificate on SIGHUP",
  {
    nodes: 1,
    needs: { curl: "curl", openssl: "openssl" },
  },
  (lab) =>
    withCertificate(async ({ certificate, keyFile, renew }) => {
      const n1 = lab.node(1);
      const tokenFile = `${lab.directory}/token`;
      await Deno.writeTextFile(tokenFile, TOKEN, { mode: 0o600 });
      await configure(
        lab,
        `[status]\nlisten = ":7694"\ntoken_file = "${tokenFile}"\n` +
          `tls = { certificate = "${certificate}", key = "${keyFile}" }`,
      );
      n1.start();
      const answers = () =>
        until("an answer", EVENTUAL_TIMEOUT_MS, async () => (await ask(n1)) === "200");
      const ask = (node: LabNode, path = "/metrics", token = TOKEN) =>
        node.shell(
          `curl -s -o /dev/null -w '%{http_code}' --cacert ${certificate} ` +
            `-H 'Authorization: Bearer ${token}' https://127.0.0.1:7694${path} || true`,
        );
      await answers();
      assertEquals([await ask(n1, "/", "wrong"), await ask(n1, "/livez", "")], ["401", "200"]);
      await renew();
      assert(await ask(n1) !== "200", "the new certificate is not in use yet");
      n1.signal("SIGHUP");
      await answers();
      assertEquals(await n1.stop(), 0);
    }),
);
