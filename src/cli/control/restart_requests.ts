/** Reads the requests for a restart in place from the nodes' attributes. */
import { restartAttributeName } from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import type { ResourceOperand } from "../target.ts";

export const restartRequestsIn = (
  { resources }: Pick<ResourceOperand, "resources">,
  { snapshot }: StatusDocument,
): readonly { readonly node: string; readonly value: string }[] =>
  snapshot.nodes.flatMap(({ name: node, attributes }) =>
    resources.flatMap(({ id }) => attributes.transient[restartAttributeName(id)] ?? [])
      .map((value) => ({ node, value }))
  );
