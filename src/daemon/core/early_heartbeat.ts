/**
 * The first word of a new life: one keepalive, sent before hb's code, configuration and state are
 * read.
 *
 *     last life ─► next-life, lease (/run), generation (disk) ─► lock ─► checks ─► one datagram ─► the daemon
 *
 * The peers miss a killed daemon after `deadtime`. To say that it is back, a new life needs little,
 * and the last life has left that on /run. The message promises nothing: the new life hears nobody
 * yet, follows nobody, and has no report. The daemon then goes on as this life.
 *
 * Nothing is sent if anything has changed since the last life:
 * - the state directory is locked, or was used by another life;
 * - the host was rebooted, the last life ended as planned, or a later one has begun;
 * - hb's version, the node's name, the configuration or the keys are others.
 */
import { firstKey, type Instant, type Key, nodeName } from "../../model/mod.ts";
import { type Heartbeat, LEVELS, MessageCodec } from "../../engine/wire/mod.ts";
import { bootId, bootNow } from "../../host/system/clock.ts";
import type { DaemonOptions, DaemonPaths } from "./paths.ts";
import { type FileMark, markOf } from "../../host/file/stat.ts";
import { isKeptFree, lockDirectory } from "../state/own_directory.ts";
import { hostname } from "../../host/facts/host.ts";
import { LeaseFile } from "../state/lease_file.ts";
import { Links } from "../link/links.ts";
import { type RestartHint, takeNextLife } from "../state/restart_hint.ts";
import { readTextSync } from "../../host/file/text_file.ts";

/** What the daemon takes over from the first word. */
export interface EarlyHeartbeat {
  /** The generation of this life. It is on the disk. */
  readonly generation: number;
  /** When it was sent. It was datagram 1 of this life. */
  readonly at: Instant;
  /** The open links. They keep datagrams until the daemon listens. */
  readonly links: Links;
  /** Unlocks the state directory. */
  readonly unlock: () => void;
}

/** Null: nothing was sent. */
export function sendEarlyHeartbeat(
  options: DaemonOptions,
  paths: DaemonPaths,
): EarlyHeartbeat | null {
  const taken = takeOverLastLife(options, paths);
  if (taken === null) return null;
  const { left, key, unlock } = taken;
  const links = new Links();
  links.configure(left.links, left.self);
  const at = bootNow();
  const { cluster, self, generation } = left;
  // The readers are unknown, so it is written in the lowest level.
  const release = { version: left.version, ...LEVELS, highest: LEVELS.lowest };
  const codec = new MessageCodec(
    cluster,
    self,
    generation,
    [key],
    new Set(),
    release,
    left.encrypt,
  );
  const said = codec.write({ to: null, at: Math.round(at), message: keepaliveOf(left) }) ?? [];
  for (const datagram of said) links.send(datagram, null, "keepalive");
  return { generation, at, links, unlock };
}

/** What the last life has left. No other life can use it now. */
export interface LastLife {
  readonly left: RestartHint;
  readonly key: Key;
  readonly unlock: () => void;
}

/** Null: nothing was left, or something has changed. */
export function takeOverLastLife(options: DaemonOptions, paths: DaemonPaths): LastLife | null {
  const unlock = lockDirectory(paths.state);
  if (!unlock.ok) return null;
  const left = takeNextLife(paths.runtime, options.version);
  const key = left !== null && isAsLeft(left, options, paths) ? keyIn(left.keys.path) : null;
  if (left !== null && key !== null) return { left, key, unlock: unlock.value };
  unlock.value();
  return null;
}

function isAsLeft(
  left: RestartHint,
  options: DaemonOptions,
  { state, runtime }: DaemonPaths,
): boolean {
  const lease = new LeaseFile(runtime, bootId()).read();
  return lease?.generation === left.succeeds &&
    isKeptFree(state, left.generation) &&
    left.self === nodeName(options.node ?? hostname()) &&
    left.config.path === options.config &&
    isSame(left.config) && isSame(left.keys);
}

const isSame = (mark: NonNullable<FileMark>): boolean =>
  JSON.stringify(markOf(mark.path)) === JSON.stringify(mark);

function keyIn(path: string): Key | null {
  const text = readTextSync(path);
  return text.ok ? firstKey(text.value) : null;
}

const keepaliveOf = ({ configDigest, succeeds, version }: RestartHint): Heartbeat => ({
  kind: "keepalive",
  phase: "starting",
  epoch: null,
  coordinator: null,
  highest: 0,
  leads: null,
  configDigest,
  report: 0,
  hears: [],
  listening: 0,
  succeeds,
  lent: null,
  // Not counted yet: the terms of the last life hold until the next keepalive.
  terms: null,
  keys: null,
  isolated: false,
  release: { version, ...LEVELS },
});
