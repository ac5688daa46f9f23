/**
 * Stores an administrator's fence requests, and confirmations that a node is off, in the runtime
 * settings. An entry expires when the daemon that accepted it exits, because the entry may be
 * outdated by then.
 */
import type { FenceAction, NodeName, RuntimeSettingsByKey } from "../../model/mod.ts";
import type { NodeGeneration } from "../wire/mod.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

/** Whether the daemon process that accepted a fence request is still running. */
export type DaemonStillRunningPredicate = (requester: NodeGeneration) => boolean;

export interface FenceRequest {
  readonly node: NodeName;
  readonly action: FenceAction;
}

export interface PendingFenceRequest extends FenceRequest {
  /**
   * The approximate time of the request, in seconds since 1970. It is the logical timestamp of the
   * runtime setting that stores the request, and can be slightly ahead of the wall clock.
   */
  readonly requestedAt: number;
}

export const addFenceRequestToSettings = (
  settings: RuntimeSettingsByKey,
  { node, action }: FenceRequest,
  by: NodeGeneration,
  wallSeconds: number,
): RuntimeSettingsByKey =>
  RUNTIME_SETTING_KINDS.fence.write(
    settings,
    [node],
    [action, by.generation],
    by.node,
    wallSeconds,
  );

/**
 * Records an administrator's confirmation that a node is off. The confirmation applies only to the
 * given generation of that node's daemon.
 */
export const recordFenceConfirmation = (
  settings: RuntimeSettingsByKey,
  { node, generation }: NodeGeneration,
  by: NodeGeneration,
  wallSeconds: number,
): RuntimeSettingsByKey =>
  RUNTIME_SETTING_KINDS.confirmed.write(
    settings,
    [node],
    [generation, by.generation],
    by.node,
    wallSeconds,
  );

export const fenceRequestsIn = (
  settings: RuntimeSettingsByKey,
  isGenerationAlive: DaemonStillRunningPredicate,
): readonly PendingFenceRequest[] =>
  RUNTIME_SETTING_KINDS.fence.entriesIn(settings)
    .filter(({ value: [, generation], stamp }) => isGenerationAlive({ node: stamp.by, generation }))
    .map(({ names: [node], value: [action], stamp }) => ({
      node,
      action,
      requestedAt: stamp.counter,
    }));

export const fenceConfirmationsIn = (
  settings: RuntimeSettingsByKey,
  isGenerationAlive: DaemonStillRunningPredicate,
): readonly NodeGeneration[] =>
  RUNTIME_SETTING_KINDS.confirmed.entriesIn(settings)
    .filter(({ value: [, generation], stamp }) => isGenerationAlive({ node: stamp.by, generation }))
    .map(({ names: [node], value: [generation] }) => ({ node, generation }));

export const clearFenceRequest = (
  settings: RuntimeSettingsByKey,
  node: NodeName,
  by: NodeName,
): RuntimeSettingsByKey => RUNTIME_SETTING_KINDS.fence.change(settings, [node], null, by, 0);

export const clearFenceConfirmation = (
  settings: RuntimeSettingsByKey,
  node: NodeName,
  by: NodeName,
): RuntimeSettingsByKey => RUNTIME_SETTING_KINDS.confirmed.change(settings, [node], null, by, 0);
