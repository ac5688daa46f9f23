/**
 * Draws edits, other tools, absences, replacements, deployments, rejections and undos, and compares
 * each plan with a model that knows who made every version. `SEEDS=N` extends the run.
 */
import { assert, assertEquals } from "@std/assert";
import { relative } from "node:path";
import { Random } from "../../../src/base/random.ts";
import type { Change } from "../../../src/cli/deploy/changes.ts";
import type { NodePlan } from "../../../src/cli/deploy/draft.ts";
import { differsFromBase } from "../../../src/cli/deploy/edits.ts";
import { Host, ROOT, setUp, share } from "./deploy_hosts.ts";

const NAMES = ["a", "b", "c"];
const STOCK = "stock";
/** A file outside `compare`, of which each host may begin with a version of its own. */
const NAMED = "../named";

/** A deployment, and the hosts that know of it and of its undo. */
interface Entry {
  readonly stamp: number;
  /** The files that it has changed, or in which it has found another version than the last one. */
  readonly names: readonly string[];
  /** It has certainly brought a new version, so no undo may pass over it. */
  readonly isNew: boolean;
  readonly knownTo: Set<Host>;
  readonly undoneOn: Set<Host>;
}

const nameOf = ({ path }: Change): string => relative(ROOT, path);
const textOf = (entry: Change["old"]): string | null => entry && atob(entry.content);

class Site {
  readonly steps: string[] = [];
  readonly hosts: Host[];
  readonly #absent = new Set<Host>();
  readonly #history: Entry[] = [];
  /** The files that each host had after its last deployment. */
  readonly #deployed = new Map<Host, Record<string, string | undefined>>();
  /** Each host's files whose removal hb has yet to record: it needs a node that has the file. */
  readonly #unrecorded = new Map<Host, readonly string[]>();
  /** The hosts that have ever had each version. */
  readonly #holders = new Map<string, Set<Host>>();
  /** The files that all hosts have had in common since the set-up or a deployment. */
  #common: readonly string[];
  /** The hosts' own versions of `NAMED` that no deployment has had on its node. */
  readonly #unseen = new Set<string | null | undefined>();

  constructor(private readonly random: Random) {
    this.hosts = [1, 2, 3].slice(0, random.chance(0.7) ? 2 : 3)
      .map((number) => new Host(number, { a: "site-a", b: "site-b" }));
    const start = random.pick(["equal", "stray", "fresh"]);
    if (start === "stray") this.hosts[0]!.write({ stray: "stray" });
    if (start === "fresh") this.hosts.at(-1)!.write({ a: STOCK, b: null });
    this.#common = start === "fresh" ? ["c"] : NAMES;
    const named = random.pick(["no", "common", "own"]);
    for (const host of named === "no" ? [] : this.hosts) {
      host.write({ [NAMED]: named === "own" ? `own-${host.name}` : named });
      if (named === "own") this.#unseen.add(host.files[NAMED]);
    }
    this.steps.push(`${this.hosts.length} ${start} hosts with ${named} named files`);
    setUp(this.hosts);
    for (const host of this.hosts) this.#unrecorded.set(host, Object.keys(host.files));
  }

  step(): void {
    const { random, hosts } = this;
    this.#noteHolders();
    // No administrator deploys the default site.
    const host = random.pick(hosts.filter((one) => one.files.a !== STOCK));
    const peers = this.#absent.has(host)
      ? []
      : hosts.filter((one) => one !== host && !this.#absent.has(one));
    const [name, number] = [random.pick(NAMES), this.steps.length];
    const actions = {
      edit: () => host.write({ [name]: random.chance(0.15) ? null : `edit-${number}` }),
      renew: () => NAMED in host.files && host.write({ [NAMED]: `renewed-${number}` }),
      tool: () => hosts.forEach((one) => one.write({ [name]: `tool-${number}` })),
      notice: () => this.#notice(),
      absence: () => this.#absent.size > 0 ? this.#absent.clear() : this.#absent.add(host),
      replace: () => this.#replace(host),
      deploy: () => this.#deploy(host, peers),
      delete: () => this.#deploy(host, peers, "delete"),
      force: () => this.#deploy(host, peers, "force"),
      reject: () => this.#reject(host, peers),
      undo: () => this.#undo(host, peers),
      mistake: () => this.#mistake(host, peers, name),
    };
    const kind = random.pick([...Object.keys(actions), "edit", "deploy", "deploy", "undo"]);
    this.steps.push(`${kind} ${host.name} ${name}`);
    actions[kind as keyof typeof actions]();
  }

  #noteHolders(): void {
    for (const host of this.hosts) {
      for (const text of Object.values(host.files)) {
        this.#holders.set(text, (this.#holders.get(text) ?? new Set()).add(host));
      }
    }
  }

  #notice(): void {
    const online = this.hosts.filter((one) => !this.#absent.has(one));
    if (online.every((one) => agree(one, online[0]!))) share(online);
  }

  #replace(old: Host): void {
    if (this.hosts.some((one) => one.files.a === STOCK) || !this.random.chance(0.4)) return;
    const at = this.hosts.indexOf(old);
    this.hosts[at] = new Host(at + 1, { a: STOCK });
    this.#absent.delete(old);
    this.#common = [];
  }

  #deploy(host: Host, peers: readonly Host[], flag?: "delete" | "force"): boolean {
    const all = [host, ...peers];
    const [plans, files] = [host.plan(peers, flag), host.files];
    const [names, last] = [[...NAMES, "stray", NAMED], this.#deployed.get(host)];
    const wasDeployed = (name: string): boolean =>
      all.some((one) => this.#deployed.has(one) && this.#deployed.get(one)![name] === files[name]);
    const present = all.flatMap((one) => Object.keys(one.files));
    const kept = host.deploy(peers, flag, plans);
    if (kept.includes("conflict")) return false;
    this.#unseen.delete(files[NAMED]);
    this.#checkCopies(plans);
    this.#noteHolders();
    assertEquals(host.files, files, "a deployment changes no file of its own node");
    if (kept.length === 0) assert(peers.every((one) => agree(one, host)), "all nodes agree");
    this.#history.push({
      stamp: host.attempts.at(-1)!,
      names: [
        ...plans.flatMap(({ changes }) => changes.map(nameOf)),
        ...names.filter((name) => !last || last[name] !== files[name]),
        ...this.#unrecorded.get(host)?.filter((name) => present.includes(name)) ?? [],
      ],
      isNew: kept.length === 0 && names.some((name) => name in files && !wasDeployed(name)),
      knownTo: new Set(all),
      undoneOn: new Set(),
    });
    this.#exchange(all);
    for (const one of all) {
      const had = names.filter((name) => this.#deployed.get(one)?.[name] !== undefined);
      const known = [...this.#unrecorded.get(one) ?? [], ...had];
      this.#unrecorded.set(one, known.filter((name) => !present.includes(name)));
      const agreed = names.filter((name) => one.files[name] === files[name]);
      const deployed = Object.fromEntries(agreed.map((name) => [name, files[name]]));
      this.#deployed.set(one, { ...this.#deployed.get(one) ?? one.files, ...deployed });
    }
    if (kept.length === 0 && all.length === this.hosts.length) this.#common = NAMES;
    return kept.length === 0;
  }

  #reject(host: Host, peers: readonly Host[]): void {
    const edits = host.plan(peers).find(({ node }) => node.name === host.name)!.edits;
    for (const edit of edits) {
      const name = nameOf(edit);
      assert(textOf(edit.old) !== STOCK, "a rejection brings back no default site");
      assert(!this.#unseen.has(textOf(edit.old)), "a rejection brings no other host's own file");
      const isEverywhere = peers.every((one) => one.files[name] === host.files[name]);
      assert(peers.length === 0 || !isEverywhere, "a rejection spares a file that all nodes have");
      host.write({ [name]: textOf(edit.old) });
    }
  }

  #undo(host: Host, peers: readonly Host[]): boolean {
    const all = [host, ...peers];
    const { stamp, plans } = host.planUndo(peers) ?? {};
    if (plans === undefined) return false;
    // The command needs --force then.
    if (plans.some((one) => one.changes.some(({ path }) => differsFromBase(one.node, path)))) {
      return false;
    }
    this.#exchange(all);
    const open = this.#history.filter((one) => one.knownTo.has(host) && !one.undoneOn.has(host));
    const entry = open.find((one) => one.stamp === stamp)!;
    assert(!open.some((one) => one.isNew && one.stamp > stamp!), "an undo passes no deployment");
    for (const change of plans.flatMap(({ changes }) => changes)) {
      assert(entry.names.includes(nameOf(change)), "an undo changes only its deployment's files");
      assert(textOf(change.wanted) !== STOCK, "an undo brings back no default site");
      assert(!this.#unseen.has(textOf(change.wanted)), "an undo brings no other host's own file");
      assert(nameOf(change) !== NAMED || change.wanted !== null, "an undo removes no old file");
    }
    this.#checkCopies(plans);
    for (const one of all) {
      const before = one.files;
      one.apply(plans);
      entry.undoneOn.add(one);
      const changed = [...NAMES, NAMED].filter((name) => before[name] !== one.files[name]);
      const deployed = Object.fromEntries(changed.map((name) => [name, one.files[name]]));
      this.#deployed.set(one, { ...this.#deployed.get(one), ...deployed });
    }
    return true;
  }

  /** An edit of a file that all nodes had can be taken back. */
  #mistake(host: Host, peers: readonly Host[], name: string): void {
    const earlier = host.files[name];
    const isCommon = peers.length === this.hosts.length - 1 && this.#common.includes(name) &&
      peers.every((one) => NAMES.every((file) => one.files[file] === host.files[file]));
    host.write({ [name]: `edit-${this.steps.length}` });
    if (!this.#deploy(host, peers) || !isCommon) return;
    assert(this.#undo(host, peers), "the undo of an edit is not refused");
    for (const one of this.hosts) assertEquals(one.files[name], earlier, "the undo restores");
  }

  #checkCopies(plans: readonly NodePlan[]): void {
    for (const { changes, hasOnlyCopy, node } of plans) {
      const isLast = changes.some(({ old }) => old && this.#holders.get(textOf(old)!)?.size === 1);
      assert(hasOnlyCopy || !isLast, `${node.name} keeps a version that only it had`);
    }
  }

  /** The nodes of a deployment or an undo share their histories. */
  #exchange(all: readonly Host[]): void {
    for (const hosts of this.#history.flatMap((one) => [one.knownTo, one.undoneOn])) {
      if (all.some((one) => hosts.has(one))) all.forEach((one) => hosts.add(one));
    }
  }
}

const agree = (one: Host, other: Host): boolean =>
  [...NAMES, "stray"].every((name) => one.files[name] === other.files[name]);

/** In each, a later deployment records a removal. */
const RARE_SEEDS = [1822, 5893, 9612];

Deno.test("random deployments and undos agree with a model", () => {
  const shortest = new Map<string, string>();
  const length = Number(Deno.env.get("SEEDS") ?? 1000);
  for (const seed of [...RARE_SEEDS, ...Array.from({ length }, (_, at) => at + 1)]) {
    const site = new Site(new Random(seed));
    try {
      while (site.steps.length < 25) site.step();
    } catch (error) {
      const [rule = ""] = (error as Error).message.split("\n");
      const story = `seed ${seed}: ${site.steps.join(", ")}`;
      if (story.length < (shortest.get(rule)?.length ?? Infinity)) shortest.set(rule, story);
    }
  }
  assertEquals([...shortest].map((one) => one.join(" ")).join("\n"), "");
});
