/** Chooses the configuration with which a daemon starts. */
import { digestOfTerms, problemOf } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";

export interface ResumedConfig {
  /** The configuration in force in the last life; without a last life, the file's. */
  readonly config: ClusterConfig;
  /** The number of its terms; see `AdvertisedQuorumConfig`. */
  readonly number: number;
  /** The next configuration, as `resumeConfig` finds it; null: there is none. */
  readonly next: {
    readonly config: ClusterConfig;
    /** A majority is needed by each of both. */
    readonly joint: boolean;
    /** The file's configuration, where that is a third one; null: it is not. */
    readonly after: ClusterConfig | null;
  } | null;
}

/** The configuration as the last `config` effect had it written. */
export interface KeptConfig {
  readonly inForce: ClusterConfig;
  /** The number of its terms; see `AdvertisedQuorumConfig`. */
  readonly number: number;
  /** A majority is needed by each of both; null: there is no next one. */
  readonly next: ClusterConfig | null;
}

/**
 * The configuration with which a new life begins. Where the file has other terms than the last life, the last
 * life's stays in force and the file's is next, as after a reload. A change that a running cluster cannot
 * make is taken at once, for then all hosts had to be stopped.
 */
export function resumeConfig(
  file: ClusterConfig,
  kept: KeptConfig | null,
): ResumedConfig {
  if (kept === null || kept.number === 0 || problemOf(kept.inForce, file) !== null) {
    return { config: file, number: 0, next: null };
  }
  const { inForce, number, next } = kept;
  if (next !== null) {
    const isNext = haveSameTerms(next, file);
    const config = isNext ? file : next;
    const after = isNext ? null : file;
    return { config: inForce, number, next: { config, joint: true, after } };
  }
  return haveSameTerms(inForce, file)
    ? { config: file, number, next: null }
    : { config: inForce, number, next: { config: file, joint: false, after: null } };
}

const haveSameTerms = (one: ClusterConfig, other: ClusterConfig): boolean =>
  digestOfTerms(one) === digestOfTerms(other);
