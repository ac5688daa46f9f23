/** Tests which files `hb deploy` replaces, over sequences of edits, absences and deployments. */
import { assertEquals } from "@std/assert";
import type { Entry } from "../../../src/cli/deploy/file_tree.ts";
import { type NodePlan, planMerge, planUndo } from "../../../src/cli/deploy/merge.ts";
import type { DeploymentRecord } from "../../../src/cli/deploy/record.ts";
import { hashOf, type Shared } from "../../../src/cli/deploy/shared.ts";
import { asNodeName, isAheadOf, type NodeName } from "../../../src/model/mod.ts";

const ROOT = "/etc";
let clock = 0;

const entryOf = (path: string, type: string, text: string): Entry => ({
  ...{ path, type, content: btoa(text), size: text.length, modified: ++clock },
  ...{ mode: 0o644, owner: "root:root", label: "", isExcluded: false },
});

class Host {
  readonly name: NodeName;
  readonly addresses: readonly string[];
  readonly present = new Map([[ROOT, entryOf(ROOT, "d", "")]]);
  readonly attempts: number[] = [];
  readonly shared = new Map<NodeName, Shared>();
  readonly isCompared = (): boolean => true;
  loaded = new Set<string>();
  /** The files that a rejection of the last deployment would have set aside. */
  edits: readonly string[] = [];
  record: DeploymentRecord = { format: 1, received: {}, versions: {}, revisions: [] };

  constructor(number: number, files: Readonly<Record<string, string>> = { a: "1", b: "1" }) {
    [this.name, this.addresses] = [asNodeName(`n${number}`), [`10.0.0.${number}`]];
    this.write(files);
  }

  write(files: Readonly<Record<string, string | null>>): this {
    for (const [name, text] of Object.entries(files)) {
      const path = `${ROOT}/${name}`;
      if (text === null) this.present.delete(path);
      else this.present.set(path, entryOf(path, "f", text));
    }
    return this;
  }

  get files(): Readonly<Record<string, string>> {
    const files = [...this.present.values()].filter(({ type }) => type === "f");
    return Object.fromEntries(
      files.map((one) => [one.path.slice(ROOT.length + 1), atob(one.content)]),
    );
  }

  isBehind(other: Host): boolean {
    return isAheadOf(other.record.received, this.record.received);
  }

  /** Returns the reasons for which the peers keep files. `halfway` omits this node's own step. */
  deploy(peers: readonly Host[], flag?: "delete" | "force" | "halfway"): readonly string[] {
    const selected = new Set([...this.present.keys(), ...Object.keys(this.record.versions)]);
    const plans = planMerge(
      { ...this, selected, unlisted: new Set(), pairs: [[`${ROOT}/key`, `${ROOT}/cert`]] },
      peers.map((one) => ({
        ...one,
        extras: new Set(one.present.keys()).difference(this.present),
      })),
      ++clock,
      { deletes: flag === "delete", isForced: flag === "force" },
    );
    const kept = plans.flatMap(({ kept }) => [...kept.values()]);
    if (kept.includes("conflict")) return kept;
    this.attempts.push(clock);
    for (const host of flag === "halfway" ? peers : [this, ...peers]) host.apply(plans);
    return kept;
  }

  undo(peers: readonly Host[]): void {
    const revision = this.record.revisions.find(({ isUndone }) => !isUndone)!;
    const plans = planUndo(revision, [this, ...peers], this.name, ++clock);
    for (const host of [this, ...peers]) host.apply(plans);
  }

  apply(plans: readonly NodePlan[]): void {
    const { changes, edits, record } = plans.find(({ node }) => node.name === this.name)!;
    for (const { path, wanted } of changes) {
      if (wanted === null) this.present.delete(path);
      else this.present.set(path, wanted);
    }
    this.record = record;
    this.edits = edits.map(({ path }) => path.slice(ROOT.length + 1));
  }
}

/** Another tool changes the hosts alike, and their daemons notice that the files are equal. */
function share(hosts: readonly Host[], files: Readonly<Record<string, string | null>> = {}): void {
  for (const host of hosts) {
    const entries = [...host.write(files).present.values()].filter(({ type }) => type === "f");
    const hashes = new Map(entries.map((one) => [one.path, hashOf(one)!]));
    for (const peer of hosts.filter((one) => one !== host)) {
      host.shared.set(peer.name, { received: host.record.received, hashes });
    }
  }
}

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
      assertEquals([active.deploy([standby]).includes("newer"), standby.files[live]], [
        false,
        text,
      ]);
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
  assertEquals([serving.edits, serving.record.revisions, fresh.files], [[], [], serving.files]);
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
  n1.shared.set(n2.name, { received: n1.record.received, hashes });
  n2.shared.set(n1.name, { received: n2.record.received, hashes });
  assertEquals([n1.write({ a: "2" }).deploy([n2]), n2.files.a], [[], "2"]);
  n2.write({ a: "3" });
  assertEquals(n1.deploy([n2]), ["newer"]);
});
