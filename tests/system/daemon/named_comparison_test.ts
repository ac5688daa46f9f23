/** Scans an nginx configuration that names files outside `compare`. Only root's names count. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { hashComparedFiles } from "../../../src/daemon/checks/observe/files.ts";
import { FileScanner } from "../../../src/daemon/checks/observe/scanner.ts";
import { hostname } from "../../../src/host/mod.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { HB_FROM_SOURCE } from "../../support/hb_from_source.ts";

/** `site NAME SUBJECT [ALT_NAME]` adds a server with a certificate outside `compare`. */
const FUNCTIONS = `umask 022; mkdir -p etc out deployments/web; touch etc/nginx.conf
name() { echo "$1 $PWD/$2;" >>"\${3:-etc/nginx.conf}"; }
site() {
  openssl req -x509 -newkey ed25519 -nodes -subj "/CN=$2" -addext "subjectAltName=DNS:\${3:-$2}" \\
    -out out/$1.crt -keyout out/$1.key 2>/dev/null
  name ssl_certificate_key out/$1.key; name ssl_certificate out/$1.crt
}
`;

interface Found {
  /** The named files that must be equal, or undefined if the node reports none. */
  readonly common: string | undefined;
  readonly gaps: string;
  readonly loadable: string | undefined;
}

function test(
  title: string,
  body: (scan: (script: string) => Promise<Found>) => Promise<void>,
): void {
  Deno.test(title, { ignore: Deno.uid() !== 0 }, async () => {
    const root = await Deno.realPath(await Deno.makeTempDir());
    const web = [
      'agent = "systemd:nginx"',
      `preflight = ["nginx", "-t", "-c", "${root}/etc/nginx.conf"]`,
      `compare = ["${root}/etc"]`,
      'compare_exclude = ["local.*"]',
    ];
    const { resources } = clusterConfig({ nodes: 2, alone: ["web"], resource: { web } });
    try {
      await body(async (script) => {
        const made = await runHostUtility(
          ["sh", "-ec", `cd ${root}; ${FUNCTIONS}${script}`],
          30_000,
        );
        assertEquals(made, { status: 0, output: "" });
        let loadable: string | undefined;
        const scanner = new FileScanner(HB_FROM_SOURCE);
        const { files: [own], fileGaps } = await hashComparedFiles(resources, [], scanner, {
          stateDirectory: root,
          isLoaded: (_, { files }) => Promise.resolve(void (loadable = files.digest)),
        });
        const common = own?.named?.common?.values().toArray().sort().join(" ");
        return { common: common?.replaceAll(`${root}/out/`, ""), gaps: fileGaps.join(), loadable };
      });
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  });
}

const OWN = `${hostname().replace(/\..*/, "")}.example.org`;

test("a named file must be equal although it never was, and an empty match is reported", async (scan) => {
  assertEquals((await scan("name include 'out/*.conf'")).common, "");
  const { common } = await scan("touch out/a.conf; site shop shop.example.org");
  assertEquals(common, "a.conf shop.crt shop.key");
});

test("a host's own certificate may differ, unless it also names a site or was adopted", async (scan) => {
  const both = `site own ${OWN}; site both ${OWN} shop.example.org; site local other.example.org`;
  assertEquals((await scan(both)).common, "both.crt both.key");
  const adopt = `echo '{"format":1,"paths":["'$PWD'/out/own.crt"]}' >deployments/web/adopted.json`;
  assertEquals((await scan(adopt)).common, "both.crt both.key own.crt");
});

test("the files that an excluded file names may differ, and so may its key", async (scan) => {
  const { common } = await scan(`name include etc/local.conf; name include out/a etc/local.conf
    name ssl_dhparam out/b out/a; touch out/b out/c
    name ssl_certificate out/local.crt; name ssl_certificate_key out/c`);
  assertEquals(common, "");
});

test("a damaged record leaves the comparison incomplete", async (scan) => {
  assertEquals((await scan("")).gaps, "");
  const { gaps } = await scan("cd deployments/web; touch adopted.json received.json");
  assertMatch(gaps, /^all files of web: .*adopted.json is damaged.*received.json is damaged/);
});

test("a log, a password file and an unused file need no reload, but a certificate does", async (scan) => {
  const { loadable } = await scan(`site shop shop.example.org; touch etc/log etc/users
    name access_log etc/log; name auth_basic_user_file etc/users`);
  assertEquals((await scan("date | tee etc/log etc/users >etc/notes")).loadable, loadable);
  assertNotEquals((await scan("echo >>out/shop.crt")).loadable, loadable);
});
