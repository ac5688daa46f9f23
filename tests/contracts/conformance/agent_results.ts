/**
 * Computes how hb and Pacemaker react to the same agent result, so that their plans can be
 * compared. Uses hb's executor and planner, and Pacemaker's crm_simulate.
 */
import { assert, assertEquals } from "@std/assert";
import { resourceInstancesOf } from "../../../src/engine/executor/mod.ts";
import {
  type AgentAction,
  asNodeName,
  type ClusterConfig,
  INFINITY,
} from "../../../src/model/mod.ts";
import { computePlan, initialScheduleInput } from "../../../src/engine/scheduler/mod.ts";
import { ExecutorRig, exited } from "../../unit/engine/executor/executor_rig.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import {
  DEFAULT_CLUSTER_STATE,
  DEFAULT_NODE,
} from "../../unit/engine/scheduler/default_cluster_state.ts";

const NODES = ["n1", "n2"] as const;

export type AgentResultStep = readonly [
  node: typeof NODES[number],
  action: AgentAction,
  status: number,
];

/**
 * One agent result to compare, with the results that precede it. The only resource, `p`, prefers
 * node n1, or n2 in a migration case.
 */
export interface AgentResultCase {
  readonly kind: "primitive" | "promotable" | "migrating";
  readonly fencing: boolean;
  readonly history: readonly AgentResultStep[];
  readonly result: AgentResultStep;
}

const PROMOTION_SCORES = { n1: "10", n2: "5" } as const;
const MIGRATION = { migrate_source: "n1", migrate_target: "n2" } as const;

const preferredNode = ({ kind }: AgentResultCase): string => kind === "migrating" ? "n2" : "n1";

/**
 * Formats a plan for comparison. If the plan fences a node, only the fencing is included, because
 * hb plans the recovery after the fencing has succeeded.
 */
function summarize(fenced: readonly string[], actions: readonly string[]): string {
  const steps = fenced.length > 0 ? fenced.map((node) => `fence ${node}`) : actions;
  return [...new Set(steps)].sort().join(", ") || "nothing";
}

function configOf(test: AgentResultCase): ClusterConfig {
  return clusterConfig({
    nodes: 2,
    cluster: ["auto_failback = true"],
    alone: ["p"],
    defaults: ["stickiness = 0", `migration_threshold = ${INFINITY}`],
    resource: {
      p: ['agent = "ocf:pacemaker:Stateful"', `allow_migrate = ${test.kind === "migrating"}`],
    },
    more: [
      test.kind === "promotable"
        ? '[[clone]]\nname = "c"\nof = "p"\npromotable = true'
        : `[[location]]\nresource = "p"\nnode = "${preferredNode(test)}"\nscore = 100`,
      test.fencing ? '[[fence]]\nname = "power"\nagent = "fence_dummy"' : "",
    ],
  });
}

export function hbPlan(test: AgentResultCase): string {
  const config = configOf(test);
  const [resource, clone] = resourceInstancesOf(config)[0]!;
  const rigs = {
    n1: new ExecutorRig([resource], {}, clone),
    n2: new ExecutorRig([resource], {}, clone),
  };
  [...test.history, test.result].forEach(([node, action, status], serial) => {
    const rig = rigs[node];
    if (action === "probe" || action === "monitor") rig.tick(rig.now + 60_000);
    else rig.order("p", action, serial, 1, action.startsWith("migrate") ? MIGRATION : {});
    assertEquals(rig.begun.at(-1), `${action} p`);
    rig.end(exited(status));
  });
  const nodes = NODES.map((name) => ({
    ...DEFAULT_NODE,
    name: asNodeName(name),
    standing: "online" as const,
    attributes: { "master-p": PROMOTION_SCORES[name] },
    resources: { p: rigs[name].of("p") },
  }));
  const { fences, actions } = computePlan(
    initialScheduleInput({ ...DEFAULT_CLUSTER_STATE, config, nodes }),
  );
  return summarize(
    fences.map(({ node }) => node),
    actions.map(({ kind, node }) => `${kind} ${node}`),
  );
}

export async function pacemakerPlan(test: AgentResultCase): Promise<string> {
  const [node, action, status] = test.result;
  const injection = isInjectable(test) ? ["-i", `${operationKey(action)}@${node}=${status}`] : [];
  const directory = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${directory}/cib.xml`, cibOf(test));
    const { success, stdout, stderr } = await new Deno.Command("crm_simulate", {
      args: ["-S", "-x", `${directory}/cib.xml`, ...injection],
      env: { CIB_shadow_dir: directory },
    }).output();
    assert(success, new TextDecoder().decode(stderr));
    const text = new TextDecoder().decode(stdout);
    return summarize(
      [...text.matchAll(/\* Fencing (n\d)/g)].map(([, node]) => node!),
      [...text.matchAll(/Resource action: p(?::\d)? +(\w+) on (n\d)/g)]
        .map(([, action, node]) => `${action} ${node}`),
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/**
 * Returns true if crm_simulate can inject the result with `-i`. Other results must be written into
 * the CIB's history instead, because an injected operation has three limitations:
 * - It always expects status 0.
 * - It has no migration attributes.
 * - It has no parameter digest, so a healthy resource would be restarted.
 */
function isInjectable(test: AgentResultCase): boolean {
  const [, action, status] = test.result;
  const isHealthy = action === "probe" ? [0, 8, 190, 191].includes(status) : status === 0;
  return !isHealthy && !action.startsWith("migrate") && action !== "notify" &&
    expectedStatus(action, test) !== 8;
}

function expectedStatus(action: AgentAction, { history }: AgentResultCase): number {
  if (action === "probe") return 7;
  return action === "monitor" && history.some(([, earlier]) => earlier === "promote") ? 8 : 0;
}

const taskOf = (action: AgentAction): string => action === "probe" ? "monitor" : action;
const intervalOf = (action: AgentAction): number => action === "monitor" ? 10_000 : 0;
const operationKey = (action: AgentAction): string => `p_${taskOf(action)}_${intervalOf(action)}`;

const pairs = (tag: string, id: string, values: Readonly<Record<string, unknown>>): string =>
  `<${tag} id="${id}">${
    Object.entries(values)
      .map(([name, value], at) => `<nvpair id="${id}-${at}" name="${name}" value="${value}"/>`)
      .join("")
  }</${tag}>`;

const AGENT = 'id="p" class="ocf" provider="pacemaker" type="Stateful"';

function cibOf(test: AgentResultCase): string {
  const meta = pairs("meta_attributes", "pm", { "allow-migrate": test.kind === "migrating" });
  const primitive = `<primitive ${AGENT}>${meta}
    <operations><op id="m" name="monitor" interval="10s"/></operations></primitive>`;
  const cloneMeta = pairs("meta_attributes", "cm", { promotable: true });
  const location = `<rsc_location id="l" rsc="p" node="${preferredNode(test)}" score="100"/>`;
  const isClone = test.kind === "promotable";
  const options = pairs("cluster_property_set", "o", { "stonith-enabled": test.fencing });
  return `<cib validate-with="none" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="n2"
      epoch="1" admin_epoch="0" num_updates="0">
    <configuration><crm_config>${options}</crm_config>
    <nodes>${NODES.map((node) => `<node id="${node}" uname="${node}"/>`).join("")}</nodes>
    <resources><primitive id="fencer" class="stonith" type="fence_dummy"/>
      ${isClone ? `<clone id="c">${cloneMeta}${primitive}</clone>` : primitive}</resources>
    <constraints>${isClone ? "" : location}</constraints></configuration>
    <status>${NODES.map((node) => nodeState(node, test)).join("")}</status></cib>`;
}

function nodeState(node: AgentResultStep[0], test: AgentResultCase): string {
  // Pacemaker does not record the result of a notification.
  const steps = isInjectable(test) || test.result[1] === "notify"
    ? test.history
    : [...test.history, test.result];
  // After a failed start or stop, a real Pacemaker cluster sets the fail count to INFINITY.
  // crm_simulate only increments it, so this test sets INFINITY itself.
  const isBanned = [...test.history, test.result].some(([on, action, status]) =>
    on === node && status !== 0 && (action === "start" || action === "stop")
  );
  const attributes = pairs("instance_attributes", `a-${node}`, {
    "master-p": PROMOTION_SCORES[node],
    ...isBanned ? { "fail-count-p#start_0": INFINITY, "fail-count-p#stop_0": INFINITY } : {},
  });
  const history = steps.map((step, at) => step[0] === node ? historyEntry(step, at + 1, test) : "");
  return `<node_state id="${node}" uname="${node}" in_ccm="true" crmd="online" join="member"
      expected="member"><transient_attributes id="${node}">${attributes}</transient_attributes>
    <lrm id="${node}"><lrm_resources><lrm_resource ${AGENT}>${history.join("")}</lrm_resource>
    </lrm_resources></lrm></node_state>`;
}

/** Pacemaker's digest of an empty parameter list. */
const DIGEST = "f2317cad3d54cec5d7d7aa7d0bf35cf8";

function historyEntry(
  [node, action, status]: AgentResultStep,
  call: number,
  test: AgentResultCase,
): string {
  const key = `${call}:1:${expectedStatus(action, test)}:00000000-0000-0000-0000-000000000000`;
  return `<lrm_rsc_op id="p_${call}" operation_key="${operationKey(action)}" on_node="${node}"
    operation="${taskOf(action)}" interval="${intervalOf(action)}" call-id="${call}"
    rc-code="${status}" op-status="0" transition-key="${key}" transition-magic="0:${status};${key}"
    last-rc-change="${call}" crm_feature_set="3.16.1" op-digest="${DIGEST}"
    ${action.startsWith("migrate") ? 'migrate_source="n1" migrate_target="n2"' : ""}/>`;
}
