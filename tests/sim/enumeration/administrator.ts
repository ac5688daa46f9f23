/**
 * A simulated administrator. It runs commands as the CLI does, and records which changes hb has
 * confirmed.
 */
import { hashOfConfigText } from "../../../src/config/mod.ts";
import { banAppliesToNode, type Millis, type NodeName } from "../../../src/model/mod.ts";
import type {
  AdminOrAgentRequest,
  ClusterStatusSnapshot,
  Effect,
} from "../../../src/engine/node/mod.ts";
import { configTextOf } from "../cluster/config_distribution.ts";
import { Violation } from "../checks/violation.ts";
import { CLONE, configForVariant, type ConfigVariant, DB, GROUP, variantOf } from "./shapes.ts";
import type { SimulatedSite } from "./site.ts";

const COMMAND_TIMEOUT: Millis = 10_000;

/** A runtime setting that is either on or off. */
export type ToggleSetting =
  | { readonly kind: "unmanage" | "maintenance"; readonly node: null }
  | { readonly kind: "maintenance" | "ban" | "standby"; readonly node: NodeName };

export const MAINTENANCE: ToggleSetting = { kind: "maintenance", node: null };
export const UNMANAGE: ToggleSetting = { kind: "unmanage", node: null };

export const settingNameOf = ({ kind, node }: ToggleSetting): string =>
  node === null ? kind : `${kind}:${node}`;

export function isSettingOn(status: ClusterStatusSnapshot, { kind, node }: ToggleSetting): boolean {
  if (node === null) {
    return kind === "unmanage"
      ? Object.values(status.wishes.managed).includes(false)
      : status.maintenance;
  }
  if (kind === "ban") return status.bans?.some((ban) => banAppliesToNode(ban, node)) ?? false;
  return status.nodes.find(({ name }) => name === node)?.[kind] ?? false;
}

function requestFor({ kind, node }: ToggleSetting, name: string, on: boolean): AdminOrAgentRequest {
  if (kind === "maintenance") return { kind, node, on };
  if (node === null) return { kind: "manage", name, on: !on };
  if (kind === "standby") return { kind, node, on };
  const ban = { name, id: null, promoted: false };
  return on ? { kind, ...ban, nodes: [node], except: false } : { kind: "clear", ...ban, node };
}

type Reply = Effect & { readonly kind: "reply" };

interface Entry {
  readonly setting: ToggleSetting;
  /**
   * Whether the setting is on. Null if that is uncertain, because the command that changed it
   * reported a failure but may still take effect.
   */
  readonly on: boolean | null;
}

export class Administrator {
  /** The runtime settings that a command has changed, or may have changed, by name. */
  readonly entries = new Map<string, Entry>();
  /** The last configuration that hb confirmed to the administrator as applied. */
  contents: ConfigVariant;
  /**
   * Submitted configurations whose outcome is unknown. hb did not confirm them, but they may still
   * become active.
   */
  readonly inDoubt: ConfigVariant[] = [];
  /** The replicas whose missing writes the administrator has given up, until the next write. */
  readonly acceptedLosses = new Set<NodeName>();
  /** Called each time that hb confirms a change of a runtime setting or of the configuration. */
  onAcknowledged: (what: "setting" | "configuration") => void = () => {};
  /** Called after hb has accepted `hb fence confirm` for the node. */
  onConfirmed: (node: NodeName) => void = () => {};
  /** Called after hb has acknowledged a command that forces quorum. */
  onOverridden: (proxy: NodeName) => void = () => {};
  readonly #replies = new Map<number, Reply>();
  #lastId = 0;

  constructor(private readonly site: SimulatedSite) {
    this.contents = site.shape;
  }

  /**
   * The node on which the administrator runs commands. The last connected node is chosen, because
   * it is seldom the DC. Witnesses are avoided.
   */
  get node(): NodeName {
    const { connected, runners } = this.site;
    return (connected.findLast((name) => runners.includes(name)) ?? connected[0]) as NodeName;
  }

  onReply(reply: Reply): void {
    this.#replies.set(reply.id, reply);
  }

  isOn(setting: ToggleSetting): boolean {
    return this.entries.get(settingNameOf(setting))?.on === true;
  }

  mayBeOn(setting: ToggleSetting): boolean {
    const entry = this.entries.get(settingNameOf(setting));
    return entry !== undefined && entry.on !== false;
  }

  /** True if a setting may keep hb from managing the service on the node. */
  isPausedOn(node: NodeName): boolean {
    return [MAINTENANCE, UNMANAGE, { kind: "maintenance", node } as const]
      .some((setting) => this.mayBeOn(setting));
  }

  /**
   * Runs a command on the node `at`. Returns true if it succeeded. A command that returns a warning
   * while a node's disk is full counts as failed, because the change may not be saved.
   */
  submit(request: AdminOrAgentRequest, at: NodeName = this.node): boolean {
    const { site, site: { cluster } } = this;
    const daemon = cluster.daemons.get(at);
    if (daemon === undefined) return false;
    const id = ++this.#lastId;
    site.onFault({ kind: "ask", node: at, request });
    cluster.deliver(at, daemon, { kind: "request", id, request, confirm: true, wall: cluster.now });
    site.waitUntil(() => this.#replies.has(id), COMMAND_TIMEOUT);
    const { problem, warning } = this.#replies.get(id) ?? {};
    // The administrator insists on a standby or ban that the guard refuses.
    const isInsisted = request.kind === "standby" || request.kind === "ban";
    if (isInsisted && !request.force && problem?.endsWith("--force")) {
      return this.submit({ ...request, force: true }, at);
    }
    const isUnsaved = warning !== undefined && site.connected.some((name) => site.isFull(name));
    return problem === null && !isUnsaved;
  }

  set(setting: ToggleSetting, on: boolean): void {
    const { node } = this;
    if (setting === MAINTENANCE) this.site.leftInMaintenance.clear();
    const before = this.entries.get(settingNameOf(setting));
    this.entries.set(settingNameOf(setting), { setting, on: null });
    const unit = this.contents.service === "single" ? DB : GROUP;
    if (this.submit(requestFor(setting, unit, on))) {
      this.entries.set(settingNameOf(setting), { setting, on });
      return this.onAcknowledged("setting");
    }
    const status = this.site.statusOn(node);
    if (status === undefined || isSettingOn(status, setting) === on) return;
    this.entries.set(settingNameOf(setting), before ?? { setting, on: false });
  }

  confirmOff(node: NodeName): void {
    if (this.submit({ kind: "fenceConfirm", node })) this.onConfirmed(node);
  }

  acceptLoss(node: NodeName): void {
    // The promotion can precede the reply.
    this.acceptedLosses.add(node);
    if (this.submit({ kind: "acceptDataLoss", unit: CLONE, node })) {
      this.site.replicas.agent.onAcceptedLoss(node);
    } else this.acceptedLosses.delete(node);
  }

  cleanUp(): void {
    this.submit({ kind: "cleanup", resource: null, node: null });
  }

  overrideQuorum(): void {
    const { node, site } = this;
    if (!this.submit({ kind: "overrideQuorum", nodes: site.absent })) {
      throw new Violation(`unavailable: ${node} refuses the quorum override`);
    }
    this.onOverridden(node);
  }

  /** Returns the configuration of node `at`, with a change applied. */
  edited(change: Partial<ConfigVariant>, at: NodeName = this.node): ConfigVariant {
    return { ...variantOf(this.site.fileOn(at)), ...change };
  }

  /**
   * Changes the configuration through the daemon, as `hb set` does. Returns false if hb refused the
   * change.
   */
  commit(contents: ConfigVariant, at: NodeName = this.node): boolean {
    const { site } = this;
    const id = `change${this.#lastId}`;
    const text = configTextOf(site.write(contents));
    const base = hashOfConfigText(configTextOf(site.fileOn(at)));
    const options = { what: id, login: null, force: false, withoutQuorum: false };
    if (!this.submit({ kind: "changeConfig", id, text, base, ...options }, at)) return false;
    const stateIs = (...states: string[]): boolean =>
      site.statusOn(at)?.revisions?.changes.some((one) =>
        one.id === id && states.includes(one.state)
      ) ?? false;
    site.waitUntil(() => stateIs("committed", "refused", "conflict"), COMMAND_TIMEOUT);
    if (stateIs("refused", "conflict")) return false;
    const isActive = (): boolean =>
      site.fileOn(at) === configForVariant(contents) && site.statusOn(at)?.config.next === null;
    if (stateIs("committed") && site.waitUntil(isActive, COMMAND_TIMEOUT)) {
      this.#acknowledge(contents);
    } else this.inDoubt.push(contents);
    return true;
  }

  /**
   * Simulates an administrator who copies cluster.toml to the connected nodes and reloads it there.
   * The test treats the change as accepted if the cluster has quorum and every connected node got
   * the file.
   */
  copy(contents: ConfigVariant): void {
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

  #acknowledge(contents: ConfigVariant): void {
    this.contents = contents;
    this.site.config = configForVariant(contents);
    this.onAcknowledged("configuration");
  }
}
