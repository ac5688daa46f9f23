/** Formats resource bans as the XML that cibadmin and crm_mon print. */
import type { XmlElement } from "../../base/xml/mod.ts";
import {
  hasDefaultBanId,
  isBanBeingLiftedFromOtherNodes,
  type ResourceBan,
} from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { bansByNode } from "../../views/status/mod.ts";
import { buildXmlElement, elementIfHasChildren } from "./xml.ts";

const score = "-INFINITY";

/**
 * Returns the bans to show as location constraints in the CIB. A ban with a custom ID appears only
 * after a quorum of nodes has stored it. DRBD creates such a ban to fence its peer and resumes
 * writing once it appears, so the ban must not be lost afterwards.
 */
export const bansInCib = ({ bans = [], node }: ClusterStatusSnapshot): readonly ResourceBan[] =>
  bans.filter((ban) =>
    (!ban.unconfirmed || hasDefaultBanId(ban)) && !isBanBeingLiftedFromOtherNodes(ban, node)
  );

export function banConstraintElement(ban: ResourceBan): XmlElement {
  const { id, resource: rsc, nodes, except, promoted, legacyRole } = ban;
  const role = !promoted ? "Started" : legacyRole ? "Master" : "Promoted";
  if (!except && nodes.length === 1) {
    return buildXmlElement("rsc_location", { id, rsc, role, node: nodes.join(), score });
  }
  const operation = except ? "ne" : "eq";
  const expressions = nodes.map((value, index) =>
    buildXmlElement("expression", {
      id: `${id}-expr-${index}`,
      attribute: "#uname",
      operation,
      value,
    })
  );
  const rule = { id: `${id}-rule`, role, score, ...except ? {} : { "boolean-op": "or" } };
  return buildXmlElement("rsc_location", { id, rsc }, [buildXmlElement("rule", rule, expressions)]);
}

export const crmMonBanElements = (snapshot: ClusterStatusSnapshot): readonly XmlElement[] =>
  elementIfHasChildren(
    "bans",
    {},
    bansByNode(snapshot).map(({ id, resource, node, promoted }) =>
      buildXmlElement("ban", {
        id,
        resource,
        node,
        weight: -1_000_000,
        "promoted-only": promoted,
        master_only: promoted,
      })
    ),
  );
