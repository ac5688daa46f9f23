/**
 * Digests by which nodes compare their configurations.
 *
 * Everyone who listens on the links reads them, and passwords are a part of them. From a plain digest
 * a password could be guessed, so each digest is keyed by a secret of the cluster. A node tells one
 * digest for each of its keys: during a roll-over of keys any two nodes have one key in common, and
 * compare by that. Keyed digests never reach the disk, so new keys restart no resource.
 */
import { Buffer } from "node:buffer";
import { createHash, createHmac } from "node:crypto";
import { getOrInsertComputed } from "../../base/mod.ts";
import {
  type ClusterConfig,
  DEFAULT_OPTIONS,
  DIGEST_JOINT,
  formatAgentRef,
  type Key,
  type Keys,
  NO_FENCING,
  type ResourceConfig,
  sharedTerms,
} from "../../model/mod.ts";

/** Messages have room for so many; more keys than two are rare. */
const MAX_KEYS = 15;

/** What the keys are used for here, so that no digest is ever the signature of a message. */
const PURPOSE = "hb: digests of the configuration";

export class Digests {
  readonly #keys: readonly Buffer[];
  /** Of resources: reports are made often, and configurations seldom. */
  readonly #known = new WeakMap<ResourceConfig, string>();
  readonly #ofConfigs = new WeakMap<ClusterConfig, string>();

  constructor(private readonly source: Keys) {
    this.#keys = source.slice(0, MAX_KEYS).map(({ secret }) =>
      createHmac("sha256", Buffer.from(secret)).update(PURPOSE).digest()
    );
  }

  hasKeys(keys: Keys): boolean {
    return keys.length === this.source.length && keys.every((key, at) => key === this.source[at]);
  }

  /**
   * The same for the same configuration, however its file is laid out: 16 hexadecimal digits for
   * each key. To be compared by `sameDigest`.
   */
  ofConfig(config: ClusterConfig): string {
    return getOrInsertComputed(this.#ofConfigs, config, () => {
      const shared = Object.entries(config).filter(([key]) => !PER_HOST.some((own) => own === key));
      const unlessUsual = (value: unknown, usual: unknown) =>
        canonical(value) === canonical(usual) ? {} : value;
      return this.#digest({
        ...Object.fromEntries(shared),
        options: unlessUsual(config.options, DEFAULT_OPTIONS),
        fencing: unlessUsual(config.fencing, NO_FENCING),
        // The default is omitted, so that the digest equals that of versions without this key.
        retryFailed: config.retryFailed ? undefined : false,
      });
    });
  }

  /** Changes where a running resource must be restarted to be what is configured. */
  ofResource(resource: ResourceConfig): string {
    return getOrInsertComputed(
      this.#known,
      resource,
      ({ agent, params }) => this.#digest({ agent: formatAgentRef(agent), params }),
    );
  }

  #digest(value: unknown): string {
    const text = canonical(value);
    return this.#keys.map((key) =>
      createHmac("sha256", key).update(text).digest("hex").slice(0, 16)
    ).join(DIGEST_JOINT);
  }
}

/**
 * The digest of the shared terms alone. They hold no secret, so it has no key: while keys are changed
 * nodes go on counting on each other.
 */
export function digestOfTerms(config: ClusterConfig): string {
  return getOrInsertComputed(OF_TERMS, config, () => {
    const text = canonical(sharedTerms(config));
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
  });
}

/**
 * The digest of a resource's agent, parameters and check. It has no key, so that it survives a key
 * rotation. It must therefore stay in the node's saved state, which only root can read.
 */
export const digestOfDefinition = (resource: ResourceConfig): string =>
  getOrInsertComputed(OF_DEFINITIONS, resource, ({ agent, params, check }) => {
    const text = canonical({ agent: formatAgentRef(agent), params, check });
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
  });

const OF_DEFINITIONS = new WeakMap<ResourceConfig, string>();

/** They are told in each keepalive, and compared with what is heard. */
const OF_TERMS = new WeakMap<ClusterConfig, string>();

/** A key's fingerprint: nodes tell which keys they have, and nothing about the keys. */
export const fingerprintOf = ({ secret }: Key): string =>
  createHmac("sha256", Buffer.from(secret)).update("hb: which key").digest("hex").slice(0, 16);

/** Keys that may differ between hosts. */
const PER_HOST: readonly (keyof ClusterConfig)[] = ["log", "status", "keysFile"];

/**
 * Keys that earlier versions do not know. Without a value they are left out, so that nodes of two
 * versions agree while one of them is being updated.
 */
const LATER: ReadonlySet<string> = new Set([
  "alerts",
  "allowSharedPlug",
  "arbiter",
  "attributes",
  "clones",
  "colocationSets",
  "colocations",
  "defaults",
  "encrypt",
  "failbackDelay",
  "fencing",
  "headers",
  "heartbeat",
  "locations",
  "mail",
  "meta",
  "notifyScripts",
  "onFail",
  "options",
  "orderSets",
  "orders",
  "overlap",
  "pings",
  "role",
  "runs",
  "unfencing",
  "utilization",
  "votes",
  "waitForAll",
  "watchdog",
  "webhook",
  "witness",
]);

/** JSON with the keys in order; the order of arrays is part of what they say. */
function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  const pairs = Object.entries(value)
    .filter(([key, part]) => part !== undefined && !(LATER.has(key) && isBlank(key, part)))
    .toSorted(([one], [other]) => one < other ? -1 : 1)
    .map(([key, part]) => `${JSON.stringify(key)}:${canonical(part)}`);
  return `{${pairs.join(",")}}`;
}

const isBlank = (key: string, value: unknown): boolean =>
  value === null || value === false || (key === "votes" && value === 1) ||
  (typeof value === "object" && Object.keys(value).length === 0);
