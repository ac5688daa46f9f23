import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { ConfigDigests, parseConfig } from "../../../src/config/mod.ts";
import {
  type ClusterConfig,
  type ClusterKey,
  digestListsOverlap,
  type ResourceConfig,
} from "../../../src/model/mod.ts";

const BASE = Deno.readTextFileSync(new URL("faults/base.toml", import.meta.url));

function read(text: string): ClusterConfig {
  const { config } = parseConfig(text, "cluster.toml");
  if (config === null) throw new Error("the test's configuration is invalid");
  return config;
}

const key = (id: string): ClusterKey => ({ id, secret: new TextEncoder().encode(id.repeat(16)) });
const [one, two] = [key("one"), key("two")];
const digests = new ConfigDigests([one]);
const configDigest = (config: ClusterConfig) => digests.ofConfig(config);
const resourceDigest = (resource: ResourceConfig) => digests.ofResource(resource);

const vip = (text: string): ResourceConfig => read(text).resources[0] as ResourceConfig;

Deno.test("a configuration digest has 16 hexadecimal digits", () =>
  assertMatch(configDigest(read(BASE)), /^[0-9a-f]{16}$/));

Deno.test("comments, whitespace and key order do not change the digest", () => {
  const other = `# changed\n${BASE}`.replace(
    'keepalive = "1s"\nwarntime = "5s"',
    'warntime="5000ms"\nkeepalive="1s"',
  );
  assertEquals(configDigest(read(other)), configDigest(read(BASE)));
});

Deno.test("per-host settings do not change the digest", () => {
  const other = BASE.replace("local0", "local1").replace("127.0.0.1:7694", "off")
    .replace("udpport = 694", 'udpport = 694\nkeys = "/root/keys"');
  assertEquals(configDigest(read(other)), configDigest(read(BASE)));
});

Deno.test("the configuration digest changes if a cluster-wide setting or the order of a list changes", () => {
  for (
    const [from, to] of [
      ["694", "695"],
      ['["n1", "n2"]', '["n2", "n1"]'],
      ["10.1.0.100", "10.1.0.101"],
      ['"60s"', '"61s"'],
    ] as const
  ) {
    assertNotEquals(configDigest(read(BASE.replace(from, to))), configDigest(read(BASE)));
  }
});

Deno.test("a resource's digest depends only on its agent and parameters", () => {
  const digest = resourceDigest(vip(BASE));
  const same = BASE.replace('interface = "eth0" }', 'interface = "eth0" }\nmonitor = "3s"')
    .replace("stickiness = 100", "stickiness = 1");
  assertEquals(resourceDigest(vip(same)), digest);
  assertNotEquals(resourceDigest(vip(BASE.replace("10.1.0.100", "10.1.0.101"))), digest);
  assertNotEquals(
    resourceDigest(vip(BASE.replace("hb:vip", "ocf:x:vip"))),
    digest,
  );
});

Deno.test("settings added in later hb versions do not change the digest of a file that omits them", () => {
  assertEquals(configDigest(read(BASE)), "e42e645dbecdd6f5");
  assertEquals(resourceDigest(vip(BASE)), "2d41d0224b2639ec");
  const other = BASE.replace('"stop"', '"stop"\nbatch_limit = 4');
  assertNotEquals(configDigest(read(other)), configDigest(read(BASE)));
});

Deno.test("a file with a key of hb 0.4.0 keeps the digest that this release computes", () => {
  const text = `${BASE}\n[[resource]]\nname = "new"\nagent = "lsb:new"\ncompare = ["/srv"]\n`;
  assertEquals(configDigest(read(text)), "23868520d3d5bad9");
});

Deno.test("different cluster keys give different digests for the same configuration", () => {
  const others = new ConfigDigests([two]);
  assertNotEquals(others.ofConfig(read(BASE)), configDigest(read(BASE)));
  assertNotEquals(others.ofResource(vip(BASE)), resourceDigest(vip(BASE)));
  assert(!digestListsOverlap(others.ofResource(vip(BASE)), resourceDigest(vip(BASE))));
});

Deno.test("during a key rotation, nodes with the same configuration still have matching configuration digests", () => {
  const steps = [[one], [one, two], [two, one], [two]] as const;
  const other = read(BASE.replace("10.1.0.100", "10.1.0.101"));
  for (const [at, mine] of steps.entries()) {
    for (const theirs of steps.slice(at, at + 2)) {
      const [here, there] = [new ConfigDigests(mine), new ConfigDigests(theirs)];
      assert(digestListsOverlap(here.ofConfig(read(BASE)), there.ofConfig(read(BASE))));
      assert(digestListsOverlap(here.ofResource(vip(BASE)), there.ofResource(vip(BASE))));
      assert(!digestListsOverlap(here.ofConfig(read(BASE)), there.ofConfig(other)));
    }
  }
});

Deno.test("a configuration digest is at most 255 characters long, even with 40 cluster keys", () => {
  const [first, ...more] = Array.from({ length: 40 }, (_, index) => key(`k${index}`));
  assert(new ConfigDigests([first!, ...more]).ofConfig(read(BASE)).length <= 255);
});
