/** Compares `hb simulate --cib` with crm_simulate for interrupted migrations and ignored failures. */
import { assertEquals } from "@std/assert";
import { digestOf } from "../../../src/interop/cib/status/digest.ts";
import { runCrmSimulate, simulateInProcess } from "../../contracts/conformance/cib_simulators.ts";
import { decisionsIn } from "../../contracts/conformance/decisions.ts";
import { HAS_CRM_SIMULATE } from "./installed.ts";

interface Case {
  /** `NODE TASK [EXIT | pending | missing]` in order, separated by commas. */
  readonly calls: string;
  readonly prefers?: string;
  readonly lost?: string;
  readonly agent?: string;
  readonly inner?: string;
  /** Replaces the digest of each call. */
  readonly digests?: string;
  readonly defaults?: string;
}

const pairs = (kind: string, id: string, values: object): string =>
  `<${kind} id="${id}">${
    Object.entries(values).map(([name, value]) =>
      `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`
    ).join("")
  }</${kind}>`;

function callXml(
  [, task = "", result = "0"]: readonly string[],
  index: number,
  digests?: string,
): string {
  const [operation, interval] = [
    task === "probe" ? "monitor" : task,
    task === "monitor" ? 10_000 : 0,
  ];
  const [status, exit] = result === "pending"
    ? [-1, 193]
    : result === "missing"
    ? [7, 5]
    : [0, result];
  const key = `${index}:${index}:${task === "probe" ? 7 : 0}:00000000-0000-0000-0000-000000000000`;
  const digest = digestOf(new Map(interval > 0 ? [["CRM_meta_timeout", "20000"]] : []));
  return `<lrm_rsc_op id="vm_${task}_${index}" operation_key="vm_${operation}_${interval}"
    operation="${operation}" interval="${interval}" call-id="${status < 0 ? -1 : index + 1}"
    rc-code="${exit}" op-status="${status}" last-rc-change="${1000 + 10 * index}"
    transition-key="${key}" transition-magic="${status}:${exit};${key}" ${
      digests ?? `op-digest="${digest}"`
    }
    crm_feature_set="3.10.2"
    ${task.startsWith("migrate") ? 'migrate_source="n1" migrate_target="n2"' : ""}/>`;
}

function cibOf({ calls, prefers = "n2", lost, inner = "", defaults = "", ...more }: Case): string {
  const { agent = 'class="ocf" provider="pacemaker" type="Dummy"' } = more;
  const nodes = ["n1", "n2", "n3"];
  const states = nodes.map((node) => {
    const own = calls.split(", ").map((call) => call.split(" "))
      .map((call, index) => call[0] === node ? callXml(call, index, more.digests) : "").join("");
    const state = node === lost
      ? 'in_ccm="false" crmd="offline" join="down"'
      : 'in_ccm="true" crmd="online" join="member"';
    return `<node_state id="${node}" uname="${node}" ${state} expected="member"><lrm id="${node}">
      <lrm_resources>${
        own && `<lrm_resource id="vm" ${agent}>${own}</lrm_resource>`
      }</lrm_resources>
      </lrm></node_state>`;
  });
  return `<cib validate-with="pacemaker-3.9" crm_feature_set="3.10.2" have-quorum="1" dc-uuid="n3"
    epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>
    <nodes>${nodes.map((node) => `<node id="${node}" uname="${node}"/>`).join("")}</nodes>
    <resources><primitive id="power" class="stonith" type="fence_dummy"/>
    <primitive id="vm" ${agent}>${pairs("meta_attributes", "m", { "allow-migrate": true })}${inner}
    </primitive></resources><constraints>
    <rsc_location id="best" rsc="vm" node="${prefers}" score="100"/>
    <rsc_location id="next" rsc="vm" node="n3" score="10"/></constraints>${defaults}
    </configuration><status>${states.join("")}</status></cib>`;
}

type Agreement = (ours: string, theirs: string, given: Case) => boolean;

async function differencesIn(
  cases: readonly Case[],
  agrees: Agreement,
): Promise<readonly string[]> {
  const file = await Deno.makeTempFile({ suffix: ".xml" });
  const found: string[] = [];
  for (const one of cases) {
    await Deno.writeTextFile(file, cibOf(one));
    const [ours = "", theirs = ""] = await Promise.all(
      [simulateInProcess, runCrmSimulate].map(async (run) => {
        const output = await run(file, null);
        if (output.kind === "none") throw new Error(output.why);
        return decisionsIn(output.text).actions.filter((action) => action.includes(" vm ")).join();
      }),
    );
    if (ours !== theirs && !agrees(ours, theirs, one)) {
      found.push(`[${ours}], not [${theirs}]: ${Object.values(one).join("; ")}`);
    }
  }
  await Deno.remove(file);
  return found;
}

const test = (name: string, cases: readonly Case[], agrees: Agreement = () => false): void =>
  Deno.test(
    name,
    { ignore: !HAS_CRM_SIMULATE },
    async () => assertEquals(await differencesIn(cases, agrees), []),
  );

const PROBED = "n2 probe 7, n3 probe 7, n1 start";

const MIGRATIONS = ["", " 1", " pending"].flatMap((result) =>
  [
    "",
    ...result === " pending" ? [] : [
      ", n1 stop",
      ", n2 stop",
      ", n2 probe 7",
      ", n2 probe 0",
      ", n1 stop, n2 stop",
      ", n1 stop, n1 start",
      ", n1 probe 7",
    ],
  ]
    .map((rest) => `n1 migrate_to${result}${rest}`)
).concat(
  ["", " 1", " pending"].flatMap((result) =>
    ["", ", n1 stop", ...result === " pending" ? [] : [", n2 stop", ", n1 stop, n1 start"]]
      .map((rest) => `n1 migrate_to, n2 migrate_from${result}${rest}`)
  ),
);

test(
  "an interrupted live migration ends at least as carefully as in Pacemaker",
  MIGRATIONS.flatMap((rest) => [
    ...[{}, { prefers: "n1" }, { prefers: "n3" }, { lost: "n1" }, { lost: "n2" }]
      .map((more) => ({ calls: `${PROBED}, ${rest}`, ...more })),
    { calls: `n1 start, ${rest}` },
  ]),
  (ours, theirs, { calls, lost }) => {
    // hb lets an undisturbed migration end, and trusts a later probe of the target.
    const isUndisturbed = /(migrate_to|pending)$/.test(calls) && lost !== "n1";
    const stopsTarget = ours.includes("stop vm n2") || lost === "n2" ||
      calls.endsWith("n2 probe 7");
    const isUnprobed = !calls.startsWith(PROBED) && !theirs.includes("stop vm n2");
    return !ours.includes("migrate_to") &&
      (isUndisturbed ? !ours.includes("start") : stopsTarget || isUnprobed);
  },
);

const ignoring = (name: string, more: string): string =>
  `<operations><op id="op" name="${name}" on-fail="ignore" ${more}/></operations>`;

test(
  "on-fail=ignore applies as in Pacemaker",
  [
    "monitor 1",
    "monitor 7",
    "monitor 5",
    "monitor missing",
    "start 5",
    "start missing",
    "probe 1",
    "probe missing",
    "stop missing",
  ]
    .flatMap((call) =>
      [
        { inner: ignoring("monitor", 'interval="10s"') },
        { inner: ignoring("monitor", 'interval="10s" enabled="false"') },
        { inner: ignoring("start", 'interval="0"') },
        {
          defaults: `<op_defaults>${
            pairs("meta_attributes", "d", { "on-fail": "ignore" })
          }</op_defaults>`,
        },
      ].map((more) => ({ calls: `${PROBED}, n1 ${call}`, prefers: "n1", ...more }))
    ),
);

const OPTIONS = `user provides stonith-timeout pcmk_action_limit pcmk_delay_base pcmk_delay_max
  pcmk_host_argument pcmk_host_check pcmk_host_list pcmk_host_map pcmk_monitor_timeout
  pcmk_reboot_action pcmk_off_retries pcmk_status_timeout`.split(/\s+/);

test(
  "a fence device whose password a bug report has replaced restarts as in Pacemaker",
  OPTIONS.flatMap((option) =>
    [new Map(), new Map([[option, "1"]])].map((covered) => ({
      inner: pairs("instance_attributes", "i", { [option]: "1", passwd: "****" }),
      calls: PROBED,
      prefers: "n1",
      agent: 'class="stonith" type="fence_scsi"',
      digests: `op-digest="old" op-secure-params=" passwd " op-secure-digest="${
        digestOf(covered)
      }"`,
    }))
  ),
);
