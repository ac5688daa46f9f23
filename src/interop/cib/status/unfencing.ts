/** Decides whether a node must be unfenced, by the attributes that its last unfencing has set. */
import type { CibNode } from "../nodes.ts";
import { type CibPrimitive, effectiveResourceParams } from "../primitive.ts";
import type { CibReadContext } from "../reading.ts";
import { digestOf, secureDigestOf } from "./digest.ts";

/** Why the node must be unfenced, or null. */
export function whyUnfence(
  reading: CibReadContext,
  { attributes }: CibNode,
  primitives: readonly CibPrimitive[],
): string | null {
  if ((attributes.get("#node-unfenced") ?? "0") === "0") return "node has not been unfenced";
  // Each attribute lists DEVICE:AGENT:DIGEST, separated by commas.
  const recorded = ["#digests-all", "#digests-secure"]
    .flatMap((name) => attributes.get(name)?.split(",") ?? []);
  const hasChanged = ({ member, agent, elements }: CibPrimitive): boolean => {
    const params = effectiveResourceParams(reading, elements, attributes);
    return ![digestOf(params), secureDigestOf(params, SECRETS)]
      .some((digest) => recorded.includes(`${member.id}:${agent.type}:${digest}`));
  };
  const device = primitives.find((one) => one.unfences && recorded.length > 0 && hasChanged(one));
  return device ? `the definition of ${device.member.id} has changed` : null;
}

const SECRETS: readonly string[] = ["passwd", "password"];
