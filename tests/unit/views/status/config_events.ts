/** The expected log messages for configuration events. */
import type { Event } from "../../../../src/model/mod.ts";
import type { EventLogLevel } from "../../../../src/views/status/mod.ts";
import { n2 } from "./documents.ts";

/** The test cases for each kind of event: its fields, the expected level and the expected text. */
export type EventDescriptionCases = {
  readonly [Kind in Event["kind"]]: readonly (readonly [
    Omit<Extract<Event, { kind: Kind }>, "kind">,
    EventLogLevel,
    string,
  ])[];
};

export const CONFIG_EVENTS = {
  configDiffers: [[
    { node: n2 },
    "error",
    "Configuration mismatch: cluster.toml on n2 differs from this node's. Make the files " +
    "identical",
  ]],
  configAgrees: [[
    { node: n2 },
    "info",
    "Configuration mismatch resolved: n2 has the same cluster.toml as this node",
  ]],
  revisionInstalled: [[
    { number: 3, what: "set defaults.stickiness", by: n2, user: "root" },
    "info",
    "Configuration revision 3 installed: set defaults.stickiness, by root on n2",
  ]],
  revisionNotInstalled: [[
    { number: 3, why: "the disk is full" },
    "error",
    "Configuration revision 3 not installed: the disk is full",
  ]],
  revisionDiscarded: [[
    { number: 3, backup: ".before-4" },
    "error",
    "Configuration change discarded: revision 3 conflicts with a change that was made in " +
    "another partition. This node saved it as cluster.toml.before-4. Compare the files and " +
    "repeat the change if you need it",
  ]],
  legacyFileInstalled: [[
    { backup: ".before-upgrade" },
    "warning",
    "Configuration replaced: an older hb applied a file while this node was offline. " +
    "The previous file is saved as cluster.toml.before-upgrade",
  ]],
  reconfigured: [[{}, "info", "Configuration applied"]],
  configProposed: [[
    { changes: ["nodes", "wait_for_all"] },
    "info",
    "Configuration change pending (nodes and wait_for_all): it takes effect once all nodes " +
    "have loaded it. To see which have not, run: hb status",
  ]],
  configWithdrawn: [[
    {},
    "info",
    "Configuration change withdrawn: the active configuration is unchanged",
  ]],
  configJoint: [[
    {},
    "debug",
    "Configuration loaded on all nodes: it is about to take effect",
  ]],
  configNotKept: [[
    { problem: "disk full" },
    "error",
    "Configuration change delayed: cannot save it: disk full",
  ]],
  configRefused: [[
    { why: "so" },
    "error",
    "Configuration refused, keeping the active one: so",
  ]],
  keysTurned: [[
    { key: "2027" },
    "info",
    "Signing key changed: all online nodes accept key 2027, so this node now signs with it",
  ]],
  keysDropped: [[
    {},
    "info",
    "Key rotation complete: all online nodes sign with new keys, so the old keys are no " +
    "longer accepted",
  ]],
  termsDiffer: [[
    { node: n2 },
    "error",
    "Quorum configuration mismatch: n2 has different nodes, votes, links, timers or " +
    "arbiter in its cluster.toml, so the two nodes ignore each other's votes. Make the " +
    "files identical, then reload hb on both",
  ]],
  termsAgree: [[
    { node: n2 },
    "info",
    "Quorum configuration mismatch resolved: the vote of n2 counts again",
  ]],
} satisfies Partial<EventDescriptionCases>;
