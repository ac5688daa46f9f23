/** Every keepalived directive is converted, reported, or known to have no effect. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import { convertConfigFiles } from "../../../../src/interop/convert/mod.ts";
import { KEEPALIVED_KEYWORDS } from "./keepalived_keywords.ts";

type Section = keyof typeof KEEPALIVED_KEYWORDS;
type Additions = Partial<Record<Section | "vip" | "nic", string>>;

const fileOf = (more: Additions, priority: number): string => `global_defs {
  router_id lb
  ${more.global_defs ?? ""}
}
${more.top ?? ""}
vrrp_sync_group G {
  group { V }
  ${more.vrrp_sync_group ?? ""}
}
vrrp_instance V {
  interface ${more.nic ?? "eth0"}
  priority ${priority}
  virtual_ipaddress {
    ${more.vip ?? "2001:db8::80/64"} ${more.address ?? ""}
  }
  ${more.vrrp_instance ?? ""}
}`;

function converted(first: Additions, second: Additions = first, ...others: readonly Additions[]) {
  const files = [first, second, ...others].map((more, index) => ({
    name: `n${index + 1}/keepalived.conf`,
    text: fileOf(more, 150 - index),
  }));
  const made = convertConfigFiles(files, (count) => new Uint8Array(count), null);
  const reported = made.remarks.filter(({ outcome }) =>
    outcome === "left" || outcome === "refused"
  );
  const problems = [...reported.map(({ text }) => text), ...made.open];
  const { config } = parseConfig(made.config, "");
  assert(config !== null || problems.length > 0, "hb rejects a conversion without problems");
  return { config, problems, attachments: made.attachments };
}

function complete(...hosts: Parameters<typeof converted>) {
  const { config, problems, attachments } = converted(...hosts);
  assertEquals(problems, []);
  assert(config !== null);
  return { ...config, attachments };
}

/**
 * The keywords that may be dropped without a report. Keep docs/migrate/from-keepalived.md in
 * agreement with this list.
 */
const NO_EFFECT: readonly RegExp[] = [
  // Settings of keepalived's own processes, files and buffers.
  /process_names?$|_(no_swap|cpu_affinity|rlimit_rttime)$|_bufs?_|_bufs$|auto_priority/,
  /^(vrrp|checker|bfd)_(rt_)?priority$|^reload_(check_config|repeat|file)$|^linkbeat_/,
  /^(instance|use_pid_dir|child_wait_time|tmp_config_directory|config_save_dir|random_seed)$/,
  /^(include_check|data_use_instance|router_id|debug)$/,
  // Settings of the VRRP wire protocol.
  /mcast_|version$|check_unicast_src$|skip_check_adv_addr$|_prio_(no|send)_advert$/,
  /^(authentication|native_ipv6|unicast_ttl|old_unicast_checksum|log_unknown_vrids)$/,
  // These keepalived options ask for behaviour that hb has by default.
  /garp_.*repeat$|^(vrrp_min_garp|accept|preempt|promote_secondaries|dynamic_interfaces|state)$/,
  /^global_tracking$/,
  // These directives have no effect on their own. They only modify another directive, which the
  // converter either translates or reports.
  /^enable_script_security$/,
  /email|^smtp_(server|helo_name|connect_timeout|alert_checker)$|_script_timeout$|^vmac_/,
  /^(nftables(_priority|_counters|_ifindex)?|vrrp_iptables|vrrp_ipsets|default_interface)$/,
  /^(snmp_socket|dbus_service_name|fifo_write_vrrp_states_on_reload|script_user|unicast_src_ip)$/,
  /^(checker_log_all_failures|rs_init_notifies|SSL|track_group|sync_group_tracking_weight)$/,
  /^(vrrp_script|vrrp_track_process|(vrrp_)?track_file|bfd_instance)$/,
];

for (const section of Object.keys(KEEPALIVED_KEYWORDS) as Section[]) {
  Deno.test(`hb convert drops no keepalived keyword of the ${section} section silently`, () => {
    const baseline = JSON.stringify(converted({}));
    assertEquals(converted({}).problems, []);
    const dropped = [...KEEPALIVED_KEYWORDS[section].trim().split(/\s+/), "unknown_keyword"]
      .filter((keyword) => !NO_EFFECT.some((pattern) => pattern.test(keyword)))
      .flatMap((keyword) => [keyword, `${keyword} 7`, `${keyword} { 192.0.2.7 }`])
      .filter((line) => JSON.stringify(converted({ [section]: line })) === baseline);
    assertEquals(dropped, []);
  });
}

Deno.test("hb convert drops no keyword of vrrp_script, vrrp_track_process or track_file silently", () => {
  const kinds = [
    ["vrrp_script", "track_script", "script /x", "interval timeout weight rise fall user"],
    [
      "vrrp_track_process",
      "track_process",
      "process x",
      "param_match weight quorum quorum_max fork_delay terminate_delay delay full_command",
    ],
    ["track_file", "track_file", "file /x\nweight 0", "weight init_file"],
  ] as const;
  const dropped = kinds.flatMap(([block, tracker, subject, keywords]) => {
    const resultOf = (line: string): string =>
      JSON.stringify(converted({
        top: `${block} c {\n${subject}\n${line}\n}`,
        vrrp_sync_group: `sync_group_tracking_weight\n${tracker} { c }`,
      }));
    return [...keywords.split(" "), "unknown_keyword"]
      .filter((keyword) => resultOf(`${keyword} 7`) === resultOf(""));
  });
  assertEquals(dropped, []);
});

Deno.test("hb convert reports misplaced keepalived directives, extra arguments and settings that differ between hosts", () => {
  const cases: readonly Parameters<typeof converted>[] = [
    [{ top: "virtual_routes { 192.0.2.0/24 dev eth0 }" }],
    [{ vrrp_sync_group: "virtual_ipaddress { 192.0.2.7 }" }],
    [{ vrrp_instance: "state BACKUP nopreempt" }],
    [{ vrrp_instance: 'notify_master "/bin/echo up > /run/state"' }],
    [{ vip: "192.0.2.7/24 brd 192.0.2.127" }],
    [{ vip: "192.0.2.7/24" }, { vip: "192.0.2.7/25" }],
    [{ address: "preferred_lft 0" }, {}],
  ];
  assertEquals(cases.filter((hosts) => converted(...hosts).problems.length === 0), []);
  complete({
    vip: "192.0.2.7/25 brd 192.0.2.127",
    vrrp_instance: "smtp_alert off\npreempt_delay 0",
  });
});

Deno.test("hb convert accepts keepalived unicast addresses that have a prefix length or are IPv6", () => {
  const addresses = (one: string, other: string) => {
    const peer = (own: string, remote: string) => ({
      vrrp_instance: `unicast_src_ip ${own}\nunicast_peer { ${remote.toUpperCase()} }`,
    });
    const [link] = complete(peer(one, other), peer(other, one)).links;
    return link?.kind === "ucast" ? Object.values(link.addresses) : [];
  };
  assertEquals(addresses("192.0.2.1/24", "192.0.2.2/24"), ["192.0.2.1", "192.0.2.2"]);
  assertEquals(addresses("2001:db8::1", "2001:db8:0::2"), ["2001:db8::1", "2001:db8::2"]);
});

Deno.test("hb convert sets no_quorum = ignore for three keepalived hosts, because VRRP has no quorum", () => {
  assertEquals([complete({}).noQuorum, complete({}, {}, {}).noQuorum], ["stop", "ignore"]);
});

Deno.test("hb convert keeps keepalived's preferred_lft, its garp_master_refresh and each host's interface name", () => {
  const shared = { vip: "2001:db8::80", global_defs: "vrrp_garp_master_refresh 9" };
  const { resources, links } = complete(shared, { ...shared, nic: "ens192" });
  assertEquals(resources[0]?.params, {
    address: "2001:db8::80/128",
    interfaces: "n1=eth0 n2=ens192",
    preferred_lft: "0",
    garp_refresh: "9s",
  });
  assertStringIncludes(JSON.stringify(links), '{"n1":"eth0","n2":"ens192"}');
  const own = {
    ...shared,
    address: "preferred_lft forever",
    vrrp_instance: "garp_master_refresh 0",
  };
  const params = complete(own).resources[0]?.params;
  assertEquals([params?.["preferred_lft"], params?.["garp_refresh"]], ["forever", "off"]);
});

Deno.test("hb convert keeps the order, arguments, user and hosts of keepalived's notify scripts", () => {
  const shared = { global_defs: "script_user nobody", vrrp_sync_group: "notify /g" };
  const { notifyScripts } = complete(
    { ...shared, vrrp_instance: `notify "/any x"\nnotify_master "/m 'a  b'" daemon adm` },
    { ...shared, vrrp_instance: 'notify "/any x"' },
  );
  assertEquals(
    notifyScripts.map((each) => [each.command, each.user, each.group, each.nodes, each.priority]),
    [
      [["/m", "a  b"], "daemon", "adm", ["n1"], {}],
      [["/any", "x", "INSTANCE", "V"], "nobody", null, [], { n1: 150, n2: 149 }],
      [["/g", "GROUP", "G"], "nobody", null, [], {}],
    ],
  );
  assertEquals(notifyScripts[0]?.on, ["MASTER"]);
  assertEquals(notifyScripts.map(({ appendState }) => appendState), [false, true, true]);
});

Deno.test("hb convert preserves virtual_server blocks by running keepalived --check as a clone with a copy of those blocks", () => {
  const server = (port: number): string =>
    `virtual_server 192.0.2.80 80 {\n real_server 192.0.2.3 ${port} {\n  regex "a{2} #"\n }\n}`;
  const { attachments: [file, unit], clones, colocations } = complete({
    top: server(80),
    global_defs: "lvs_flush\nvrrp_version 3",
  });
  assertStringIncludes(file?.text ?? "", `  lvs_flush\n}\n${server(80)}\n`);
  assertEquals(file?.text.includes("vrrp"), false);
  assertStringIncludes(unit?.text ?? "", `--check --use-file=${file?.path}`);
  assertEquals(colocations.map((each) => [each.resource, each.with]), [["G", clones[0]?.name]]);
  const [differing] = complete({ top: server(81) }, { top: server(82) }).attachments;
  assertStringIncludes(differing?.text ?? "", "@n2  real_server 192.0.2.3 82 {");
});

Deno.test("hb convert turns preempt_delay into failback_delay, except with nopreempt or state MASTER, which make keepalived ignore it", () => {
  const delayOf = (lines: string) => complete({ vrrp_instance: lines }).failbackDelay;
  assertEquals(delayOf("preempt_delay 300"), 300_000);
  assertEquals(delayOf("state MASTER\npreempt_delay 300"), 4000);
  assertEquals(delayOf("nopreempt\npreempt_delay 300"), null);
  for (const preferred of ["preempt_delay 5", ""]) {
    const { config, problems } = converted(
      { vrrp_instance: preferred },
      { vrrp_instance: "preempt_delay 9" },
    );
    assertEquals(config?.failbackDelay, 9000);
    assertStringIncludes(problems.join(), "one failback_delay for all resources");
  }
});

Deno.test("virtual_routes and garp_master_delay become parameters of hb:vip", () => {
  const { resources } = complete({
    vip: "192.0.2.7/24\n192.0.2.8/24",
    global_defs: "vrrp_garp_master_delay 10",
    vrrp_instance:
      "virtual_routes {\nsrc 192.0.2.8 to 10.1.0.0/16 gw 192.0.2.1\nblackhole 10.2.0.0/16\n}",
  });
  assertEquals(resources.map(({ params }) => [params["garp_delay"], params["routes"]]), [
    ["10s", undefined],
    ["10s", "src 192.0.2.8 to 10.1.0.0/16 via 192.0.2.1, blackhole 10.2.0.0/16"],
  ]);
  const { problems } = converted({ vrrp_instance: "virtual_routes { 10.1.0.0/16 mtu 1400 }" });
  assertStringIncludes(problems.join(), "hb does not support mtu");
});

Deno.test("a converted cluster waits for VRRP's master-down interval before a failback", () => {
  const delayOf = (lines: string) => complete({ vrrp_instance: lines }).failbackDelay;
  assertEquals(
    ["", "advert_int 3", "preempt_delay 1", "advert_int 255", "nopreempt"].map(delayOf),
    [4000, 12_000, 4000, 1_020_000, null],
  );
});

Deno.test("hb convert asks for ping nodes only if independent instances use separate networks", () => {
  const second = (nic: string): string =>
    `vrrp_instance W {\ninterface ${nic}\nvirtual_router_id 2\nvirtual_ipaddress { 192.0.2.7 }\n}`;
  const { problems } = converted({ top: second("eth1") });
  assertEquals(problems.map((text) => /on (\w+) alone.*\[\[ping/.exec(text)?.[1]).sort(), [
    "eth0",
    "eth1",
  ]);
  complete({ top: second("eth0") }, { top: second("ens192"), nic: "ens192" });
  complete({ top: second("eth1"), vrrp_sync_group: "group { W }" });
});

Deno.test("hb convert accepts empty blocks and lvs_id, but not a missing block", () => {
  complete({ top: "global_defs {\n}", global_defs: "lvs_id lb", vrrp_instance: "track_script {}" });
  assertEquals(converted({ vrrp_instance: "track_script" }, {}).problems, [
    "the { … } block is missing",
  ]);
});

Deno.test("hb convert keeps notify_master_rx_lower_pri", () => {
  const { notifyScripts } = complete({ vrrp_instance: "notify_master_rx_lower_pri /claim" });
  assertEquals(notifyScripts.map(({ on }) => on), [["MASTER_RX_LOWER_PRI"]]);
});

Deno.test("enable_script_security protects each script, and a skipped check moves nothing", () => {
  const protections = (global_defs: string): readonly unknown[] => {
    const { config } = converted({
      global_defs,
      top: "vrrp_script up {\n script /bin/up\n}\nvrrp_script down {\n script /bin/down\n}",
      vrrp_instance: "notify /bin/tell",
      vrrp_sync_group: "track_script {\n up\n down weight 0 reverse\n}",
    });
    return [
      ...config!.resources.flatMap(({ params }) => params["if_insecure"] ?? []),
      ...config!.notifyScripts.flatMap(({ ifInsecure }) => ifInsecure ?? []),
    ];
  };
  assertEquals(protections("enable_script_security"), ["pass", "fail", "skip"]);
  assertEquals(protections(""), []);
});
