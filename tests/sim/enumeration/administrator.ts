/** Runs commands as the CLI does, and records which changes hb has acknowledged. */
import { hashOfText } from "../../../src/config/mod.ts";
import { bansNode, type Millis, type NodeName } from "../../../src/model/mod.ts";
import type { Effect, Request, Snapshot } from "../../../src/engine/node/mod.ts";
import { textOf } from "../given_file.ts";
import { Violation } from "../violation.ts";
import { type Contents, contentsOf, DB, fileWith } from "./shapes.ts";
import type { Site } from "./site.ts";

const COMMAND_TIMEOUT: Millis = 10_000;

/** A runtime setting that is either on or off. */
export type Switch =
  | { readonly kind: "unmanage" | "maintenance"; readonly node: null }
  | { readonly kind: "maintenance" | "ban" | "standby"; readonly node: NodeName };

export const MAINTENANCE: Switch = { kind: "maintenance", node: null };
export const UNMANAGE: Switch = { kind: "unmanage", node: null };

export const nameOf = ({ kind, node }: Switch): string => node === null ? kind : `${kind}:${node}`;

export function isOnIn(status: Snapshot, { kind, node }: Switch): boolean {
  if (node === null) {
    return kind === "unmanage" ? status.wishes.managed[DB] === false : status.maintenance;
  }
  if (kind === "ban") return status.bans?.some((ban) => bansNode(ban, node)) ?? false;
  return status.nodes.find(({ name }) => name === node)?.[kind] ?? false;
}

function requestFor({ kind, node }: Switch, on: boolean): Request {
  if (kind === "maintenance") return { kind, node, on };
  if (node === null) return { kind: "manage", name: DB, on: !on };
  if (kind === "standby") return { kind, node, on };
  const ban = { name: DB, id: null, promoted: false };
  return on ? { kind, ...ban, nodes: [node], except: false } : { kind: "clear", ...ban, node };
}

type Reply = Effect & { readonly kind: "reply" };

interface Entry {
  readonly setting: Switch;
  /** Null if the command failed, but can still take effect. */
  readonly on: boolean | null;
}

export class Administrator {
  /** The settings that a command has changed, or may have changed. */
  readonly entries = new Map<string, Entry>();
  /** The last acknowledged configuration. */
  contents: Contents;
  /** The configurations whose change has failed, but can still take effect. */
  readonly inDoubt: Contents[] = [];
  /** Called after each acknowledged change. */
  onAcknowledged: (what: "setting" | "configuration") => void = () => {};
  /** Called after an acknowledged `hb fence confirm`. */
  onConfirmed: (node: NodeName) => void = () => {};
  /** Called after an acknowledged quorum override. */
  onOverridden: (proxy: NodeName) => void = () => {};
  readonly #replies = new Map<number, Reply>();
  #lastId = 0;

  constructor(private readonly site: Site) {
    this.contents = site.shape;
  }

  /** The node on which commands run. The last one is seldom the DC. */
  get node(): NodeName {
    const { connected, runners } = this.site;
    return (connected.findLast((name) => runners.includes(name)) ?? connected[0]) as NodeName;
  }

  onReply(reply: Reply): void {
    this.#replies.set(reply.id, reply);
  }

  isOn(setting: Switch): boolean {
    return this.entries.get(nameOf(setting))?.on === true;
  }

  mayBeOn(setting: Switch): boolean {
    const entry = this.entries.get(nameOf(setting));
    return entry !== undefined && entry.on !== false;
  }

  /** Returns true if the command succeeded, without a warning about a full disk. */
  ask(request: Request, at: NodeName = this.node): boolean {
    const { site, site: { cluster } } = this;
    const daemon = cluster.daemons.get(at);
    if (daemon === undefined) return false;
    const id = ++this.#lastId;
    site.onFault({ kind: "ask", node: at, request });
    cluster.give(at, daemon, { kind: "request", id, request, confirm: true, wall: cluster.now });
    site.waitUntil(() => this.#replies.has(id), COMMAND_TIMEOUT);
    const { problem, warning } = this.#replies.get(id) ?? {};
    const isUnsaved = warning !== undefined && site.connected.some((name) => site.isFull(name));
    return problem === null && !isUnsaved;
  }

  set(setting: Switch, on: boolean): void {
    const { node } = this;
    const before = this.entries.get(nameOf(setting));
    this.entries.set(nameOf(setting), { setting, on: null });
    if (this.ask(requestFor(setting, on))) {
      this.entries.set(nameOf(setting), { setting, on });
      return this.onAcknowledged("setting");
    }
    const status = this.site.statusOn(node);
    if (status === undefined || isOnIn(status, setting) === on) return;
    this.entries.set(nameOf(setting), before ?? { setting, on: false });
  }

  confirmOff(node: NodeName): void {
    if (this.ask({ kind: "fenceConfirm", node })) this.onConfirmed(node);
  }

  overrideQuorum(): void {
    const { node, site } = this;
    if (!this.ask({ kind: "overrideQuorum", nodes: site.absent })) {
      throw new Violation(`unavailable: ${node} refuses the quorum override`);
    }
    this.onOverridden(node);
  }

  /** Returns the configuration of node `at`, with a change applied. */
  edited(change: Partial<Contents>, at: NodeName = this.node): Contents {
    return { ...contentsOf(this.site.fileOn(at)), ...change };
  }

  /** Runs a configuration transaction. Returns false if hb refused it. */
  commit(contents: Contents, at: NodeName = this.node): boolean {
    const { site } = this;
    const id = `change${this.#lastId}`;
    const text = textOf(site.write(contents));
    const base = hashOfText(textOf(site.fileOn(at)));
    const options = { what: id, login: null, force: false, withoutQuorum: false };
    if (!this.ask({ kind: "changeConfig", id, text, base, ...options }, at)) return false;
    const stateIs = (...states: string[]): boolean =>
      site.statusOn(at)?.revisions?.changes.some((one) =>
        one.id === id && states.includes(one.state)
      ) ?? false;
    site.waitUntil(() => stateIs("committed", "refused", "conflict"), COMMAND_TIMEOUT);
    if (stateIs("refused", "conflict")) return false;
    const isActive = (): boolean =>
      site.fileOn(at) === fileWith(contents) && site.statusOn(at)?.config.next === null;
    if (stateIs("committed") && site.waitUntil(isActive, COMMAND_TIMEOUT)) {
      this.#acknowledge(contents);
    } else this.inDoubt.push(contents);
    return true;
  }

  /**
   * Copies a file to the connected nodes and reloads them. The change counts as acknowledged if all
   * load it and have quorum.
   */
  copy(contents: Contents): void {
    const { site } = this;
    const file = site.write(contents);
    const { connected } = site;
    const targets = connected.filter((name) => !site.isFull(name));
    for (const name of targets) site.cluster.reload(name, file);
    site.cluster.run(COMMAND_TIMEOUT / 10);
    const hasQuorum = site.statusOn(this.node)?.quorum.held ?? false;
    if (hasQuorum && targets.length === connected.length) this.#acknowledge(contents);
    else this.inDoubt.push(contents);
  }

  #acknowledge(contents: Contents): void {
    this.contents = contents;
    this.site.config = fileWith(contents);
    this.onAcknowledged("configuration");
  }
}
