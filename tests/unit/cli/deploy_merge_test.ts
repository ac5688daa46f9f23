/** Tests which files `hb deploy` replaces, over sequences of edits, absences and deployments. */
import { assertEquals } from "@std/assert";
import { Host, ROOT, setUp, share } from "./deploy_hosts.ts";

function pair(): readonly [Host, Host] {
  const [n1, n2] = [new Host(1), new Host(2)];
  n1.deploy([n2]);
  return [n1, n2];
}

Deno.test("a node that missed a deployment sends only its own edits, and stays behind", () => {
  const [n1, n2] = pair();
  n1.write({ a: "2", b: null }).deploy([]);
  assertEquals(n2.write({ cert: "1" }).deploy([n1]), ["newer", "removed"]);
  assertEquals([n1.files, n1.isBehind(n2), n2.isBehind(n1)], [{ a: "2", cert: "1" }, false, true]);
  assertEquals(n1.deploy([n2], "delete"), []);
  assertEquals([n2.files, n2.isBehind(n1)], [n1.files, false]);
});

Deno.test("a node misses nothing if a deployment changes nothing", () => {
  const [n1, n2] = pair();
  n1.deploy([]);
  assertEquals(n2.isBehind(n1), false);
});

Deno.test("deployments of one file in each other's absence conflict until one is forced", () => {
  const [n1, n2] = pair();
  n1.write({ a: "2" }).deploy([]);
  n2.write({ a: "3" }).deploy([]);
  assertEquals([n2.deploy([n1]), n1.deploy([n2])], [["conflict"], ["conflict"]]);
  assertEquals([n1.deploy([n2], "force"), n2.files.a], [[], "2"]);
  assertEquals([n2.write({ a: "4" }).deploy([n1]), n1.files.a], [[], "4"]);
});

Deno.test("a removed file does not return, also after the first deployment", () => {
  for (const [n1, n2] of [pair(), [new Host(1), new Host(2)] as const]) {
    assertEquals(n1.write({ b: null }).deploy([n2]), ["extra"]);
    assertEquals([n2.deploy([n1]), n1.files, n2.isBehind(n1)], [["removed"], { a: "1" }, false]);
    assertEquals([n1.deploy([n2], "delete"), n2.files], [[], { a: "1" }]);
  }
});

Deno.test("a peer's new file survives --delete, and can be deployed later", () => {
  const [n1, n2] = pair();
  n2.write({ c: "1" });
  assertEquals([n1.deploy([n2]), n1.deploy([n2], "delete")], [["extra"], ["newer"]]);
  assertEquals([n2.deploy([n1]), n1.files.c], [[], "1"]);
});

Deno.test("a replacement's stock files replace nothing, and an undo does not restore them", () => {
  const [old, n2] = pair();
  old.write({ a: "2" }).deploy([n2]);
  const n1 = new Host(1, { a: "stock" });
  for (const _ of [1, 2]) assertEquals(n1.deploy([n2], "delete"), ["newer", "newer"]);
  assertEquals([n2.deploy([n1]), n1.files], [[], { a: "2", b: "1" }]);
  n1.undo([n2]);
  for (const host of [n1, n2]) assertEquals(host.files, { a: "1", b: "1" });
});

Deno.test("a deployment that ended halfway can be corrected or taken back", () => {
  for (const a of ["1", "3"]) {
    const [n1, n2] = pair();
    n1.write({ a: "2" }).deploy([n2], "halfway");
    assertEquals([n1.write({ a }).deploy([n2]), n2.files.a], [[], a]);
  }
});

Deno.test("a node that missed an undo cannot bring the undone file back", () => {
  const [n1, n2] = pair();
  n1.write({ a: "2" }).deploy([n2]);
  n1.undo([]);
  assertEquals([n2.deploy([n1]), n2.isBehind(n1), n1.files.a], [["newer"], true, "1"]);
});

Deno.test("a file that listens on one node's address stays, and one that lists both is sent", () => {
  const n1 = new Host(1, { a: "listen 10.0.0.1:88;", b: "bind 10.0.0.1:80,10.0.0.2:80" });
  const n2 = new Host(2, { a: "listen 10.0.0.2:88;", b: "server 10.0.0.2:80" });
  assertEquals([n1.deploy([n2]), n2.deploy([n1], "force")], [["local"], ["local"]]);
  assertEquals(n2.files, { a: "listen 10.0.0.2:88;", b: n1.files.b! });
  assertEquals([n1.isBehind(n2), n2.isBehind(n1)], [false, false]);
});

Deno.test("a year of certbot renewals on alternating nodes has no conflict", () => {
  let [active, standby] = pair();
  const [live, conf] = ["letsencrypt/live/cert.pem", "letsencrypt/renewal/www.conf"];
  const archive = (number: number): string => `letsencrypt/archive/cert${number}.pem`;
  for (let month = 1; month <= 12; month += 1) {
    standby.write({ [conf]: `retry ${month}` });
    const text = `${month}`;
    active.write({
      [live]: text,
      [conf]: text,
      [archive(month)]: text,
      [archive(month - 6)]: null,
    });
    if (month === 4) active.deploy([]);
    else {
      assertEquals(
        [active.deploy([standby]).includes("newer"), standby.files[live]],
        [false, text],
      );
      assertEquals(standby.isBehind(active), false);
    }
    if (month % 2 === 0) [active, standby] = [standby, active];
  }
  assertEquals([active.record.revisions.length, standby.isBehind(active)], [5, false]);
});

Deno.test("a peer that keeps its newer certificate also keeps the key", () => {
  const [n1, n2] = pair();
  n1.write({ cert: "1", key: "1" }).deploy([n2]);
  n2.write({ cert: "2" });
  assertEquals(n1.write({ key: "3" }).deploy([n2]), ["newer", "conflict"]);
  n1.write({ cert: "3" }).deploy([n2]);
  assertEquals([n2.files.cert, n2.files.key], ["2", "1"]);
});

Deno.test("an edit that both nodes had is no conflict, and an undo returns to it", () => {
  for (const a of ["2", null]) {
    const [n1, n2] = pair();
    share([n1, n2], { a });
    assertEquals([n1.write({ a: "3" }).deploy([n2]), n2.files.a], [[], "3"]);
    n2.undo([n1]);
    assertEquals([n1.files.a ?? null, n2.files.a ?? null], [a, a]);
  }
});

Deno.test("a peer's own edit after a shared one stays, also if it returns to the deployed file", () => {
  for (const a of ["1", "3"]) {
    const [n1, n2] = pair();
    share([n1, n2], { a: "2" });
    n2.write({ a });
    assertEquals(n1.write({ cert: "1" }).deploy([n2]), ["newer"]);
    assertEquals([n2.files, n2.isBehind(n1)], [{ a, b: "1", cert: "1" }, false]);
    assertEquals(n1.write({ a: "4" }).deploy([n2]), ["conflict"]);
    n1.write({ a: "2" });
    assertEquals([n2.deploy([n1]), n1.files.a], [[], a]);
  }
});

Deno.test("a peer's new mode is its own edit, although the content is shared", () => {
  const [n1, n2] = pair();
  share([n1, n2], { a: "2" });
  n2.present.set(`${ROOT}/a`, { ...n2.present.get(`${ROOT}/a`)!, mode: 0o600 });
  assertEquals(n1.write({ a: "3" }).deploy([n2]), ["conflict"]);
});

Deno.test("a node that is restored from a backup does not revert a shared edit", () => {
  const [n1, n2] = pair();
  share([n1, n2]);
  const backup = n1.shared.get(n2.name)!;
  share([n1, n2], { a: "2" });
  n1.write({ a: "1" }).shared.set(n2.name, backup);
  assertEquals([n1.deploy([n2]), n2.files.a], [["newer"], "2"]);
});

Deno.test("neither a rejection nor any undo reverts a file that is equal on all nodes", () => {
  const [n1, n2] = pair();
  n1.write({ a: "2", cert: "1" }).deploy([n2]);
  for (const host of [n1, n2]) host.write({ cert: "2" });
  n1.write({ a: "3" }).deploy([n2]);
  assertEquals([n1.edits, n2.edits], [["a"], []]);
  for (const a of ["2", "1"]) {
    n1.undo([n2]);
    for (const host of [n1, n2]) assertEquals(host.files, { a, b: "1", cert: "2" });
  }
});

Deno.test("with no peer online, only the node's own edit can be undone", () => {
  const [n1, n2] = pair();
  share([n1, n2], { cert: "1" });
  n1.write({ a: "2" }).deploy([]);
  n1.undo([]);
  assertEquals(n1.files, { a: "1", b: "1", cert: "1" });
});

Deno.test("a node that was offline after a shared edit catches up, and sends nothing back", () => {
  const [n1, n2] = pair();
  share([n1, n2], { a: "2" });
  n1.write({ a: "3" }).deploy([]);
  assertEquals([n2.deploy([n1]), n1.deploy([n2]), n2.files.a], [["newer"], [], "3"]);
});

Deno.test("an edit stays revertible after an interruption has made the nodes equal", () => {
  const [n1, n2] = pair();
  n1.write({ a: "2" }).deploy([n2], "halfway");
  share([n1, n2]);
  n1.deploy([n2]);
  assertEquals([n1.edits, n2.edits], [["a"], ["a"]]);
  n1.undo([n2]);
  assertEquals([n1.files.a, n2.files.a], ["1", "1"]);
});

Deno.test("a first deployment returns to the peer's files only if the nodes were once equal", () => {
  const [serving, fresh] = [new Host(1), new Host(2, { a: "stock" })];
  serving.deploy([fresh]);
  assertEquals([serving.edits, serving.undo([fresh]), fresh.files], [[], false, serving.files]);
  const [n1, n2] = [new Host(1), new Host(2)];
  share([n1, n2]);
  n1.write({ a: "2", c: "1" }).deploy([n2]);
  assertEquals(n1.edits, ["a", "c"]);
});

Deno.test("a rejection spares an edit that the server has loaded, but splits no key pair", () => {
  const [n1, n2] = pair();
  n1.loaded = new Set([`${ROOT}/a`, `${ROOT}/key`]);
  n1.write({ a: "2", b: "2", cert: "2", key: "2" }).deploy([n2]);
  assertEquals(n1.edits, ["b", "cert", "key"]);
});

Deno.test("a large file, of which the daemon saves only the size, is no conflict", () => {
  const [n1, n2] = pair();
  const hashes = new Map([[`${ROOT}/a`, "5000000 bytes"]]);
  n1.shared.set(n2.name, { received: n1.record.received, hashes, selection: [[ROOT], []] });
  n2.shared.set(n1.name, { received: n2.record.received, hashes, selection: [[ROOT], []] });
  assertEquals([n1.write({ a: "2" }).deploy([n2]), n2.files.a], [[], "2"]);
  n2.write({ a: "3" });
  assertEquals(n1.deploy([n2]), ["newer"]);
});

Deno.test("an undo does not pass over a deployment of another tool's files, but over a reload", () => {
  const [n1, n2] = pair();
  n1.write({ a: "2" }).deploy([n2]);
  n1.write({ a: "3" }).deploy([n2]);
  n1.deploy([n2]);
  assertEquals([n1.undo([n2]), n2.files.a], [true, "2"]);
  for (const host of [n1, n2]) host.write({ b: "2" });
  n1.deploy([n2]);
  assertEquals([n1.undo([n2]), n2.files], [false, { a: "2", b: "2" }]);
});

Deno.test("a first undo restores the files that were equal at the set-up, and no others", () => {
  const [n1, n2] = [
    new Host(1, { a: "1", b: "site", stray: "1" }),
    new Host(2, { a: "1", b: "stock" }),
  ];
  setUp([n1, n2]);
  n1.write({ a: "2", c: "1" }).deploy([n2]);
  n1.undo([n2]);
  for (const host of [n1, n2]) assertEquals(host.files, { a: "1", b: "site", stray: "1" });
});

Deno.test("with no peer online, an undo does not revert another tool's change of the edited file", () => {
  const [n1, n2] = pair();
  share([n1, n2], { a: "2" });
  n1.write({ a: "3" }).deploy([]);
  assertEquals([n1.undo([]), n1.files.a], [false, "3"]);
});

Deno.test("an undo reverts a file outside compare only if the nodes have had it in common", () => {
  for (const [theirs, after] of [["own", "renewed"], ["first", "first"]] as const) {
    const n1 = new Host(1, { a: "1", "../cert": "first" });
    const n2 = new Host(2, { a: "1", "../cert": theirs });
    share([n1, n2]);
    n1.write({ a: "2", c: "new", "../cert": "renewed" }).deploy([n2], "force");
    n1.undo([n2]);
    for (const host of [n1, n2]) assertEquals(host.files, { a: "1", "../cert": after });
  }
});

Deno.test("an undo does not restore a certificate without its key", () => {
  const n1 = new Host(1, { a: "1", "../cert": "1", "../key": "own" });
  const n2 = new Host(2, { a: "1", "../cert": "1", "../key": "1" });
  share([n1, n2]);
  n1.write({ a: "2", "../cert": "2", "../key": "2" }).deploy([n2], "force");
  n1.undo([n2]);
  assertEquals(n1.files, { a: "1", "../cert": "2", "../key": "2" });
});

Deno.test("a rejection keeps a file with one of certbot's certificates only if a renewal changed it", () => {
  const pem = (data: string): string => `-----BEGIN-----\n${data}\n-----END-----\n`;
  const version = (at: number) => ({
    [`letsencrypt/archive/www/cert${at}.pem`]: pem(`leaf${at}`),
    [`letsencrypt/archive/www/chain${at}.pem`]: pem("issuer"),
  });
  const setAside = (edits: Readonly<Record<string, string>>): readonly string[] => {
    const [n1, n2] = pair();
    n1.write({ ...version(1), joined: pem("leaf1"), bundle: pem("issuer") }).deploy([n2]);
    n1.write(edits).deploy([n2]);
    return n1.edits;
  };
  assertEquals(setAside({ joined: `${pem("leaf1")}typo` }), ["joined"]);
  assertEquals(setAside({ keyless: pem("leaf1") }), ["keyless"]);
  assertEquals(
    setAside({ ...version(2), joined: pem("leaf2"), bundle: `${pem("issuer")}typo` }),
    ["bundle"],
  );
});
