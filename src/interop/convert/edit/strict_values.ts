/**
 * Rejects invalid CIB values in configuration commands. hb's CIB parser would accept them, because
 * it is as lenient as Pacemaker's scheduler. For example, it reads the typo `is-managed=ture` as
 * false.
 */
import {
  parseIsoDateTime,
  parseOnFailKeyword,
  readCibRole,
  readOrderConstraintAction,
  type XmlElement,
} from "../../cib/mod.ts";
import { parsePacemakerBoolean } from "../../../model/mod.ts";
import { CibChangeError } from "./cib_change_error.ts";

type Format = readonly [names: string, expected: string, accepts: (value: string) => boolean];

const matching = (pattern: RegExp): Format[2] => (value) => pattern.test(value);
const oneOf = (name: string, ...words: readonly string[]): Format => [
  name,
  `one of ${words.join(", ")}`,
  (value) => words.includes(value.toLowerCase()),
];

const TIME = String.raw`\d+\s*(ms|msec|s|sec|m|min|h|hr)?`;

const FORMATS: readonly Format[] = [
  [
    "score priority resource-stickiness default-resource-stickiness migration-threshold " +
    "node-health-base node-health-red node-health-yellow node-health-green",
    "an integer or INFINITY",
    matching(/^[+-]?(\d+|INFINITY)$/),
  ],
  [
    "clone-max clone-node-max clone-min promoted-max promoted-node-max master-max " +
    "master-node-max batch-limit node-action-limit pcmk-reboot-retries pcmk-off-retries",
    "a non-negative integer",
    matching(/^\d+$/),
  ],
  [
    "interval timeout start-delay default-action-timeout priority-fencing-delay stonith-timeout " +
    "fencing-timeout pcmk-delay-max pcmk-reboot-timeout pcmk-off-timeout",
    "a time such as 30s",
    matching(new RegExp(`^${TIME}$`, "i")),
  ],
  [
    "failure-timeout",
    "a time such as 30s",
    matching(new RegExp(`^(${TIME}|P(T?\\d+[YMWDHS])+)$`)),
  ],
  [
    "pcmk-delay-base",
    "a time, or a list such as node1:5s;node2:0",
    matching(new RegExp(`^(${TIME}|([^:;\\s]+:${TIME}([;\\s]+|$))+)$`, "i")),
  ],
  [
    "is-managed is-managed-default maintenance critical allow-migrate allow-unhealthy-nodes " +
    "promote-outdated " +
    "globally-unique notify ordered collocated interleave promotable enabled symmetrical " +
    "sequential require-all influence",
    "true or false",
    (value) => parsePacemakerBoolean(value) !== null,
  ],
  [
    "role target-role rsc-role with-rsc-role",
    "Started, Stopped, Promoted or Unpromoted",
    (value) => (readCibRole(value) ?? "unknown") !== "unknown",
  ],
  [
    "action first-action then-action",
    "start, stop, promote or demote",
    (value) => readOrderConstraintAction(value) !== null,
  ],
  ["start end", "an ISO 8601 date", (value) => parseIsoDateTime(value) !== null],
  ["on-fail", "a recovery such as restart", (value) => parseOnFailKeyword(value) !== null],
  ["resource-discovery", "always, never or exclusive", matching(/^(always|never|exclusive)$/)],
  oneOf("kind", "mandatory", "optional", "serialize"),
  oneOf("requires", "nothing", "quorum", "fencing", "unfencing"),
  oneOf("multiple-active", "stop_start", "stop_only", "block", "stop_unexpected"),
  oneOf("pcmk-reboot-action", "reboot", "off"),
];

function checkValue(name: string, value: string): void {
  const format = FORMATS.find(([names]) => names.split(" ").includes(name.replaceAll("_", "-")));
  if (format === undefined || format[2](value)) return;
  throw new CibChangeError(`invalid value in ${name}=${value}: expected ${format[1]}`);
}

export function rejectInvalidCibValues(element: XmlElement): void {
  for (const [name, value] of Object.entries(element.attributes)) checkValue(name, value);
  for (
    const [name, value] of element.name === "duration" ? Object.entries(element.attributes) : []
  ) {
    if (
      /^(id=.*|(year|month|week|day|hour|minute|second)s=\d+)$/.test(`${name}=${value}`)
    ) continue;
    throw new CibChangeError(`invalid duration ${name}=${value}: expected a count such as days=2`);
  }
  const isUserDefined = ["instance_attributes", "utilization"].includes(element.name);
  for (const child of element.children) {
    const { name = child.attributes["id-ref"] ?? "", value } = child.attributes;
    if (child.name !== "nvpair") rejectInvalidCibValues(child);
    else if (value === undefined) {
      throw new CibChangeError(`${name} has no value; write NAME=VALUE`);
    } else if (!isUserDefined || name.startsWith("pcmk_")) checkValue(name, value);
  }
}
