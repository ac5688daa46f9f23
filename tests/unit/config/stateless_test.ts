import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { formatConfigAsToml, parseConfig } from "../../../src/config/mod.ts";
import { statelessClonesOf } from "../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";

const KEY = "stateless = true";
const APP = ['agent = "ocf:heartbeat:Dummy"', KEY];
const VIP = ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }'];
const FS = ['agent = "ocf:heartbeat:Filesystem"'];
const WEB = { groups: ["web: vip app"] };
const cloned = (line: string) => ({
  alone: ["app"],
  more: ['[[clone]]\nname = "all"\nof = "app"', line],
});
const build = (shape: Partial<ClusterShape>) =>
  clusterConfig({ nodes: 2, resource: { app: APP, php: APP, vip: VIP, fs: FS }, ...shape });

function errorOf(shape: Partial<ClusterShape>): string {
  try {
    build(shape);
    return "";
  } catch (error) {
    return String(error);
  }
}

Deno.test("a configuration with stateless resources reads back unchanged", () => {
  const ban = '[[location]]\nresource = "app"\nnode = "n2"\nscore = "-INFINITY"';
  for (
    const shape of [
      WEB,
      { ...WEB, more: [ban] },
      { groups: ["web: vip php app"] },
      { groups: ["web: app fs"] },
      { alone: ["app"] },
      cloned(""),
    ]
  ) {
    const config = build(shape);
    assert(config.clones.some(({ of }) => of === "app"));
    assertEquals(parseConfig(formatConfigAsToml(config), "printed").config, config);
  }
});

Deno.test("a stateless member inherits the settings of its group", () => {
  const config = build({
    alone: ["vip", "app"],
    more: ['[[group]]\nname = "web"\nmembers = ["vip", "app"]\nmanaged = false'],
  });
  assertEquals(statelessClonesOf(config, "web").map(({ meta }) => meta.managed), [false]);
});

Deno.test("stateless is rejected if the resource cannot run on every node", () => {
  const cases: readonly (readonly [Partial<ClusterShape>, string])[] = [
    [{ ...WEB, resource: { vip: [...VIP, KEY] } }, "a virtual IP can run on only one node"],
    [{ alone: ["fs"], resource: { fs: [...FS, KEY] } }, "can corrupt its data"],
    [{ groups: ["web: fs vip app"] }, "follows the storage fs"],
    [{ groups: ["web: app"] }, "no member that moves"],
    [{ alone: ["app", "app-clone"] }, "needs the name app-clone"],
    [cloned("promotable = true"), "is promotable"],
    [cloned("unique = true"), "is unique"],
    [cloned("max = 1"), "remove its max"],
    [
      { ...WEB, alone: ["fs"], more: ['[[colocation]]\nresource = "web"\nwith = "fs"'] },
      "ties it to fs",
    ],
    [{ ...WEB, more: ['[[order]]\nfirst = "vip"\nthen = "app"'] }, "must start before vip"],
    [{ ...WEB, cluster: ["symmetric_cluster = false"] }, "its own [[location]]"],
  ];
  for (const [shape, message] of cases) assertStringIncludes(errorOf(shape), message);
});
