/**
 * Tests the restart hint, a file that a daemon leaves so that its successor can send a heartbeat
 * before it has parsed the configuration.
 */
import { assertEquals } from "@std/assert";
import {
  type EarlyHeartbeatData,
  readAndDeleteEarlyHeartbeatData,
  writeEarlyHeartbeatData,
} from "../../../src/daemon/state/restart_hint.ts";
import { asLinkName, asNodeName, type NodeName } from "../../../src/model/mod.ts";

const VERSION = "1.2.3";
const MARK = {
  path: "/f",
  device: 1,
  inode: 2,
  mode: 6,
  owner: 0,
  size: 3,
  modified: 4,
  changed: 5,
};

const LEFT: EarlyHeartbeatData = {
  version: VERSION,
  generation: 1_790_000_000_001,
  succeeds: 1_790_000_000_000,
  cluster: "c",
  self: asNodeName("n1"),
  configDigest: "digest",
  encrypt: true,
  links: [
    { kind: "bcast", name: asLinkName("bcast:eth0"), interface: "eth0", port: 694 },
    {
      kind: "ucast",
      name: asLinkName("ucast:eth1"),
      interface: "eth1",
      port: 694,
      addresses: { n1: "10.0.0.1", n2: "10.0.0.2" } as Record<NodeName, string>,
    },
  ],
  config: MARK,
  keys: { ...MARK, inode: null, modified: null },
};

function inDirectory(act: (directory: string) => void): void {
  const directory = Deno.makeTempDirSync();
  try {
    act(directory);
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
}

Deno.test("the file that a daemon leaves for its successor has mode 0600 and is deleted when it is read", () =>
  inDirectory((directory) => {
    assertEquals(readAndDeleteEarlyHeartbeatData(directory, VERSION), null);
    writeEarlyHeartbeatData(directory, { ...LEFT, generation: 7 });
    writeEarlyHeartbeatData(directory, LEFT);
    assertEquals((Deno.statSync(`${directory}/next-life`).mode ?? 0) & 0o777, 0o600);
    assertEquals(readAndDeleteEarlyHeartbeatData(directory, VERSION), LEFT);
    assertEquals(readAndDeleteEarlyHeartbeatData(directory, VERSION), null);
    assertEquals([...Deno.readDirSync(directory)], []);
  }));

Deno.test("if a different hb version wrote the file that a daemon leaves for its successor, the successor ignores and deletes it", () =>
  inDirectory((directory) => {
    writeEarlyHeartbeatData(directory, LEFT);
    assertEquals(readAndDeleteEarlyHeartbeatData(directory, "1.2.4"), null);
    assertEquals(readAndDeleteEarlyHeartbeatData(directory, VERSION), null);
  }));

Deno.test("if the file that a daemon leaves for its successor has unknown fields, the successor ignores those fields", () =>
  inDirectory((directory) => {
    const more = { ...LEFT, more: [1], config: { ...MARK, more: 1 } };
    writeEarlyHeartbeatData(directory, more);
    assertEquals(readAndDeleteEarlyHeartbeatData(directory, VERSION), LEFT);
  }));

Deno.test("if the file that a daemon leaves for its successor is corrupt, the successor ignores and deletes the file", () =>
  inDirectory((directory) => {
    const whole = JSON.stringify(LEFT);
    const broken = [
      "",
      "null",
      "[]",
      whole.slice(0, -1),
      "\0\xff",
      JSON.stringify({ ...LEFT, generation: -1 }),
      JSON.stringify({ ...LEFT, generation: 1e300 }),
      JSON.stringify({ ...LEFT, succeeds: null }),
      JSON.stringify({ ...LEFT, self: "" }),
      JSON.stringify({ ...LEFT, links: [{ ...LEFT.links[0], port: 65536 }] }),
      JSON.stringify({ ...LEFT, links: [{ ...LEFT.links[0], kind: "carrier-pigeon" }] }),
      JSON.stringify({ ...LEFT, config: null }),
      JSON.stringify({ ...LEFT, keys: undefined }),
    ];
    for (const text of broken) {
      Deno.writeTextFileSync(`${directory}/next-life`, text);
      assertEquals(readAndDeleteEarlyHeartbeatData(directory, VERSION), null, text);
      assertEquals([...Deno.readDirSync(directory)], [], text);
    }
  }));
