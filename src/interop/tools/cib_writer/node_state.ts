/** Builds the `<node_state>` elements of the CIB's status section. */
import type { XmlElement } from "../../../base/xml/mod.ts";
import type { NodeView } from "../../../engine/node/mod.ts";
import { isInLocalClusterPartition } from "../../../views/status/mod.ts";
import { buildNvpairElements, buildXmlElement } from "../xml.ts";

/**
 * True if the node is known to have stopped. The CIB then shows `expected="down"`, which DRBD takes
 * as proof that the node cannot write. Missing heartbeats alone are therefore not enough.
 */
const isCleanlyDown = ({ state, stopEvidence, because, witness }: NodeView): boolean =>
  state === "offline" &&
  (stopEvidence === "fenced" || stopEvidence === "reported" || (witness && because === "left"));

export function nodeStateElement(node: NodeView, index: number): XmlElement {
  const here = isInLocalClusterPartition(node);
  const attributes = {
    id: index + 1,
    uname: node.name,
    in_ccm: here,
    crmd: here ? "online" : "offline",
    join: here ? "member" : "down",
    expected: isCleanlyDown(node) ? "down" : "member",
  };
  return buildXmlElement("node_state", attributes, [
    buildXmlElement("transient_attributes", { id: index + 1 }, [
      buildXmlElement(
        "instance_attributes",
        { id: `status-${node.name}` },
        transientAttributeElements(node),
      ),
    ]),
  ]);
}

export const transientAttributeElements = ({ name, attributes }: NodeView): readonly XmlElement[] =>
  buildNvpairElements(`status-${name}`, Object.entries(attributes.transient));
