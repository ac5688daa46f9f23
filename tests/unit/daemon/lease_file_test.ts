/**
 * Tests the file in /run through which a daemon passes its lease to the next daemon process. That
 * process may be another version of hb.
 */
import { assertEquals } from "@std/assert";
import { LeaseFile } from "../../../src/daemon/state/lease_file.ts";
import { asInstant, type InheritedLease, NEVER } from "../../../src/model/mod.ts";

const BOOT = "3f6c2f0e-8f1c-4c0e-9d5a-1f3f8d0a7b11";

function inDirectory(act: (directory: string, file: LeaseFile) => void): void {
  const directory = Deno.makeTempDirSync();
  const file = new LeaseFile(directory, BOOT);
  try {
    act(directory, file);
  } finally {
    file.close();
    Deno.removeSync(directory, { recursive: true });
  }
}

const ECHOES = { n2: { generation: 5, seq: 9 } };

const left = (peers: Record<string, number>, arbiter: number | null): InheritedLease =>
  ({
    generation: 1_790_000_000_000,
    peers,
    arbiter,
    lent: arbiter,
    heard: ECHOES,
  }) as unknown as InheritedLease;

const LEFT: readonly (InheritedLease | null)[] = [
  left({ n2: 12345.678, "n-3.x": 9 }, 98765.4321),
  left({ n2: NEVER }, null),
  null,
  left({}, 9),
  left({ n2: 123456789.12345678 }, NEVER),
  left({}, null),
];

Deno.test("a saved lease can be read only during the same boot", () =>
  inDirectory((directory, file) => {
    assertEquals(file.read(), null);
    for (const lease of LEFT) {
      file.write(lease);
      assertEquals(file.read(), lease);
      assertEquals(new LeaseFile(directory, "another boot").read(), null);
    }
  }));

Deno.test("the first write replaces any previous content of the lease file", () =>
  inDirectory((directory, file) => {
    const [lease] = LEFT;
    Deno.writeTextFileSync(`${directory}/lease`, "é".repeat(1000));
    assertEquals(file.read(), null);
    file.write(lease!);
    assertEquals(file.read(), lease);
  }));

Deno.test("a lease file in the older format without peers is ignored", () =>
  inDirectory((directory, file) => {
    Deno.writeTextFileSync(`${directory}/lease`, `${BOOT} ${String(12345.678).padEnd(24)}\n`);
    assertEquals(file.read(), null);
  }));

Deno.test("unknown fields that a newer hb adds to the lease file are ignored", () =>
  inDirectory((directory, file) => {
    const text =
      `${BOOT} {"generation":5,"peers":{"n2":7},"arbiter":null,"heard":{},"more":[1]}\nmore\n`;
    Deno.writeTextFileSync(`${directory}/lease`, text);
    assertEquals(file.read(), { ...left({ n2: asInstant(7) }, null), generation: 5, heard: {} });
  }));

Deno.test("a corrupt lease file is ignored", () =>
  inDirectory((directory, file) => {
    const broken = [
      "",
      "{}",
      "[]",
      "null",
      '{"generation":5,"peers":{"n2":-1},"arbiter":null,"heard":{}}',
      '{"generation":1e15,"peers":{},"arbiter":null,"heard":{}}',
      '{"generation":5,"peers":{"n2":1e999},"arbiter":null,"heard":{}}',
      '{"generation":5,"peers":{},"arbiter":"soon","heard":{}}',
    ];
    for (const text of ["", BOOT, ...broken.map((more) => `${BOOT} ${more}\n`), "\0\xff"]) {
      Deno.writeTextFileSync(`${directory}/lease`, text);
      assertEquals(file.read(), null, text);
    }
  }));
