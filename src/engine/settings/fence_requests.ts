/**
 * What operators ask of fencing, in the settings that all nodes share. Each entry names the life of the
 * node that took it: once that has ended nobody carries it out, for much may have happened since.
 */
import type { FenceAction, NodeName, Settings } from "../../model/mod.ts";
import type { NodeGeneration } from "../wire/mod.ts";
import { KINDS } from "./setting_kinds.ts";

/** Whether the life of the node that took a request goes on. */
export type LivesOn = (asker: NodeGeneration) => boolean;

export interface FenceRequest {
  readonly node: NodeName;
  readonly action: FenceAction;
}

export interface AskedFence extends FenceRequest {
  /** When it was asked, in seconds since 1970; a little more where other wishes came before it. */
  readonly askedAt: number;
}

export const askFence = (
  settings: Settings,
  { node, action }: FenceRequest,
  by: NodeGeneration,
  wallSeconds: number,
): Settings => KINDS.fence.write(settings, [node], [action, by.generation], by.node, wallSeconds);

/** An operator's word that a life of a node is over. */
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

/** Leaves nothing of what was asked of this node behind. */
export const endFence = (settings: Settings, node: NodeName, by: NodeName): Settings =>
  KINDS.fence.change(settings, [node], null, by, 0);

export const endConfirmation = (settings: Settings, node: NodeName, by: NodeName): Settings =>
  KINDS.confirmed.change(settings, [node], null, by, 0);
