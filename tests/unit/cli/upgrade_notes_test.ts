/** Until the last node is upgraded, `hb check` names what changes for that cluster. */
import { assertEquals, assertMatch } from "@std/assert";
import postgresql from "../../../config/postgresql.toml" with { type: "text" };
import { ok } from "../../../src/base/mod.ts";
import { BUILD } from "../../../src/cli/build_info.ts";
import { mariadbChecksFor } from "../../../src/cli/check/mariadb_checks.ts";
import type { UnescapedCliIo } from "../../../src/cli/io.ts";
import { main } from "../../../src/cli/mod.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

const OLD = "0.9.1";
const PAIR = `[cluster]\nname = "c"\n${TWO_NODES}\n`;

const resource = (name: string, agent: string, keys = ""): string =>
  `[[resource]]\nname = "${name}"\nagent = "${agent}"\n${keys}\n`;

/** A pair with the group `main`, which has an address and these resources. */
const site = (...resources: string[]): string =>
  PAIR + resource("vip", "hb:vip", 'params = { address = "192.0.2.9/24" }') + resources.join("") +
  `[[group]]\nname = "main"\nmembers = ${
    JSON.stringify(["vip", ...resources.map((one) => one.split('"')[1])])
  }\n`;

const promotable = (agent: string): string =>
  PAIR + resource("db", agent) + '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true\n';

const NGINX = resource("nginx", "systemd:nginx", "stateless = true");
const SHOP = resource("shop", "systemd:shop");

/** The lines below the heading of the notes. `versions` are this node's and its peers'. */
async function notes(
  text: string,
  [version, peers]: readonly [string, string] = [OLD, OLD],
  changes: Partial<UnescapedCliIo> = {},
): Promise<string> {
  const config = parseConfig(text, "/c.toml").config!;
  const document = statusDocumentOf();
  const nodes = document.snapshot.nodes
    .map((one) => ({ ...one, hb: { lowest: 1, highest: 1, understood: true, version: peers } }));
  const snapshot = { ...document.snapshot, cluster: config.name, nodes };
  const body = JSON.stringify({ ...document, version, snapshot });
  const request = () => Promise.resolve(ok({ status: 200, body }));
  const io = fakeIo({ files: { "/c.toml": text }, changes: { request, ...changes } });
  await main(["check", "/c.toml", "--node", config.nodes[0]!.name], io);
  return /^The upgrade from .*\n((?: {2}- .*\n)*)/m.exec(io.printed.join("\n"))?.[1] ?? "";
}

const printing = (output: string): Partial<UnescapedCliIo> => ({
  runTool: () => Promise.resolve({ status: 0, output }),
});

Deno.test("hb check names the start guard until the last node is upgraded", async () => {
  const GUARD = /^ {2}- systemd starts shop\.service only .* run: hb maintenance on\n$/;
  assertMatch(await notes(site(SHOP)), GUARD);
  assertMatch(await notes(site(SHOP), [BUILD.version, OLD]), GUARD);
  assertEquals(await notes(site(SHOP), [BUILD.version, BUILD.version]), "");
});

Deno.test("an init script has a note only if systemd can start it", async () => {
  const text = site(resource("ledger", "lsb:ledger"));
  assertMatch(await notes(text, undefined, printing("loaded\n")), /starts ledger\.service only/);
  assertEquals(await notes(text, undefined, printing("not-found\n")), "");
});

Deno.test("a stateless web server has no note, but an application beside it has", async () => {
  assertEquals(await notes(site(NGINX)), "");
  const text = site(NGINX, resource("shop", "systemd:shop", "stateless = true"));
  const [, dependent, primary] =
    /^ {2}- main keeps its address if shop runs nowhere\..* add colocation (\S+) (\S+)\n$/
      .exec(await notes(text))!;
  const tied = `${text}[[colocation]]\nresource = "${dependent}"\nwith = "${primary}"\n`;
  assertEquals(parseConfig(tied, "").config?.name, "c");
  assertEquals(await notes(tied), "");
});

Deno.test("hb check names a unit's disk, unless that is a resource or is mounted at boot", async () => {
  const mount = (start: string) =>
    printing(`required srv.mount|ext4|active|${start}|u|1|/dev/sdb|/srv`);
  assertMatch(
    await notes(site(SHOP), undefined, mount("demand")),
    /unmounts \/srv when it stops shop/,
  );
  const managed = site(resource("disk", "systemd:srv.mount"), SHOP);
  for (const [text, start] of [[site(SHOP), "boot"], [managed, "demand"]] as const) {
    assertEquals((await notes(text, undefined, mount(start))).includes("unmounts"), false);
  }
});

Deno.test("hb check names the consent that a pair's replica needs, and an unverified switchover", async () => {
  assertMatch(
    await notes(promotable("ocf:heartbeat:Stateful")),
    /^ {2}- .* primary of dbs .* within 70s .*run: hb accept-data-loss dbs NODE\n$/,
  );
  assertMatch(await notes(promotable("ocf:heartbeat:mysql")), /run: hb move dbs --force\n$/);
  assertEquals(await notes(postgresql), "");
  const unfenced = `${promotable("ocf:heartbeat:Stateful")}[fencing]\nenabled = false\n`;
  assertEquals(await notes(unfenced), "");
});

Deno.test("hb check says that MariaDB's address follows the data, and which node is last", async () => {
  const command = JSON.stringify(
    mariadbChecksFor("mariadb-admin --protocol=socket ping")!.writable,
  );
  const text = site() +
    resource("mariadb-check", "ocf:hb:check", `params = { command = ${command}, fall = "3" }`) +
    '[[clone]]\nname = "mariadb-check-clone"\nof = "mariadb-check"\n' +
    '[[location]]\nresource = "main"\nrule = "mariadb-check lt 1"\nscore = "-INFINITY"\n';
  assertMatch(
    await notes(text),
    /follows the data.*hb accept-data-loss main NODE.*Upgrade the active node of main last/s,
  );
  assertEquals(await notes(text.replace('"hb:vip"', "$&\noverlap = true")), "");
});

Deno.test("hb check says when the key for a virtual machine's watchdog can be set", async () => {
  const text = `${site(SHOP)}[[node]]\nname = "w"\nwitness = true\n[watchdog]\n`;
  const isNoted = async (isVirtual: boolean): Promise<boolean> =>
    /allow_vm_watchdog .*last node/
      .test(await notes(text, undefined, { isVirtualMachine: () => Promise.resolve(isVirtual) }));
  assertEquals([await isNoted(true), await isNoted(false)], [true, false]);
});
