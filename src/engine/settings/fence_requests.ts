/**
 * Administrators' fence requests and confirmations in the runtime settings. Each names the
 * generation that accepted the command, and expires with it, because the cluster may have changed
 * since.
 */
import type { FenceAction, NodeName, Settings } from "../../model/mod.ts";
import type { NodeGeneration } from "../wire/mod.ts";
import { KINDS } from "./setting_kinds.ts";

/** Whether the generation that accepted a request is still running. */
export type LivesOn = (asker: NodeGeneration) => boolean;

export interface FenceRequest {
  readonly node: NodeName;
  readonly action: FenceAction;
}

export interface AskedFence extends FenceRequest {
  /**
   * The time of the request, in seconds since 1970. It is the stamp's counter, so earlier writes
   * can make it slightly later.
   */
  readonly askedAt: number;
}

export const askFence = (
  settings: Settings,
  { node, action }: FenceRequest,
  by: NodeGeneration,
  wallSeconds: number,
): Settings => KINDS.fence.write(settings, [node], [action, by.generation], by.node, wallSeconds);

/** Records an administrator's confirmation that a generation of a node is off. */
export const confirmOff = (
  settings: Settings,
  { node, generation }: NodeGeneration,
  by: NodeGeneration,
  wallSeconds: number,
): Settings =>
  KINDS.confirmed.write(settings, [node], [generation, by.generation], by.node, wallSeconds);

export const fenceRequests = (settings: Settings, livesOn: LivesOn): readonly AskedFence[] =>
  KINDS.fence.entriesIn(settings)
    .filter(({ value: [, generation], stamp }) => livesOn({ node: stamp.by, generation }))
    .map(({ names: [node], value: [action], stamp }) => ({ node, action, askedAt: stamp.counter }));

export const confirmations = (settings: Settings, livesOn: LivesOn): readonly NodeGeneration[] =>
  KINDS.confirmed.entriesIn(settings)
    .filter(({ value: [, generation], stamp }) => livesOn({ node: stamp.by, generation }))
    .map(({ names: [node], value: [generation] }) => ({ node, generation }));

/** Removes the fence request for the node. */
export const endFence = (settings: Settings, node: NodeName, by: NodeName): Settings =>
  KINDS.fence.change(settings, [node], null, by, 0);

export const endConfirmation = (settings: Settings, node: NodeName, by: NodeName): Settings =>
  KINDS.confirmed.change(settings, [node], null, by, 0);
