/** Tests the decisions of `hb setup --fencing`. The real agents run in `fence_setup_test.ts`. */
import { assert, assertEquals, assertMatch, assertNotMatch, assertThrows } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import { identityIn, type Machine, mapNodes } from "../../../src/cli/setup/fencing/mapping.ts";
import { requireReservedDisks } from "../../../src/cli/setup/fencing/scsi.ts";
import { parseConfigOrAbort } from "../../../src/cli/ssh/failure.ts";
import { asNodeName, reservationKey } from "../../../src/model/mod.ts";
import { fakeIo } from "./fake_io.ts";
import { fakeShell, type ShellReplies } from "./fake_shell.ts";

const [U1, U2, U3] = [1, 2, 3].map((at) => `0102030${at}-0506-0708-090a-0b0c0d0e0f10`) as string[];
const [M1, M2] = ["52:54:00:00:00:01", "52:54:00:00:00:02"];

Deno.test("a node is mapped only by evidence, or by a statement that no evidence contradicts", () => {
  const cases: readonly (readonly [unknown[], string[], string, RegExp])[] = [
    [[U1, U2], [`b ${U1}`, `a ${U2}`], "", /^b UUID, a UUID$/],
    [["01030201-0605-0807-090A-0B0C0D0E0F10", U2], [`x ${U1}`, `y ${U2}`], "", /^x UUID, y/],
    [[`${U3} ${M1}`, `${U3} ${M2}`], [`x ${U1} ${M1}`, `y ${U2} ${M2}`], "", /^x MAC.*, y MAC/],
    // Names, a clone's MAC address and the loopback's address prove nothing.
    [[M1, M2], ["a", "b"], "", /not verified.*--fence-machine a=MACHINE/],
    [[`${U1} ${M1}`, U2], [`a ${U3} ${M1}`, `b ${U2}`], "", /not found.* of a\./],
    [["00:00:00:00:00:00", M2], ["a 00:00:00:00:00:00", `b ${M2}`], "", /not verified/],
    [[M1, M2], [`x ${M1}`, `z ${M1}`, `y ${M2}`], "", /2 running machines.*one of x, z,/],
    [[M1, M2], [`x ${M1}`, `z ${M1}`, `y ${M2}`], "z", /^z MAC/],
    [[M1, M2], ["x", `y ${M2}`], "x", /^x null, y MAC/],
    [[M1, M2], ["x", `y ${M2}`], "w", /0 running machines are named w/],
    [[M1, M2], ["x", `y ${M2}`], "y", /a and b cannot both be y/],
    [[M1, M2], [`x ${M1}`, "z", `y ${M2}`], "z", /Wrong fence target: z/],
    [[U1, U2], [`x ${U3}`, `y ${U2}`], "x", /Wrong fence target: x/],
  ];
  for (const [nodes, listed, stated, expected] of cases) {
    const machines = listed.map((text): Machine => ({
      ...identityIn(text),
      name: text[0]!,
      plug: text[0]!,
    }));
    const result = mapNodes(
      new Map(nodes.map((text, at) => [asNodeName("ab"[at]!), identityIn(String(text))])),
      machines,
      new Map(stated === "" ? [] : [[asNodeName("a"), stated]]),
    );
    assertMatch(
      result.ok
        ? result.value.map(({ machine, evidence }) => `${machine.name} ${evidence}`).join(", ")
        : result.problem,
      expected,
    );
  }
});

const FILE = `[cluster]
name = "shop"
[[node]]
name = "node1"
[[node]]
name = "node2"
[[link]]
kind = "bcast"
interface = "eth0"
[[resource]]
name = "disk"
agent = "ocf:hb:Filesystem"
params = { device = "/dev/sdb", directory = "/srv/data" }
`;

/** Deploys `FILE` without starting it. Returns the output, and the input of each agent's call. */
async function deploy(options: string, replies: ShellReplies, second: ShellReplies = {}) {
  const calls: string[] = [];
  let written = "";
  const io = fakeIo({
    files: { "new/cluster.toml": FILE },
    changes: {
      namesIn: () => Promise.resolve(ok([])),
      openRootShell: (name) =>
        Promise.resolve(ok(fakeShell(name!.at(-1)!, {
          ...name === "node2" ? second : {},
          ...replies,
          "hb-uuid": "u\n",
          "/bin/sh -es": 0,
          "uname -n": `${name}\n`,
          "timeout 60 fence_": (input) => void calls.push(`${name} ${input.replace(/\s+/g, " ")}`),
          "cluster.toml.part": (text) => void (written = text),
          ...Object.fromEntries(
            ["mv -f", "hb install", "hb check", "command -v"].map((k) => [k, 0]),
          ),
          ...name === "node2" && "findmnt -S" in second ? {} : { "findmnt -S": 1 },
        }))),
    },
  });
  const line = `setup node1 node2 --config new/cluster.toml --yes --no-start ${options}`;
  await main(line.trim().split(" "), io);
  return { output: [...io.printed, ...io.complaints].join("\n"), calls, written };
}

Deno.test("the refusal names the methods that fit the hosts, and manual and off last", async () => {
  const cases = [
    ["vmware\nVMware, Inc.\n", ["vsphere"]],
    ["kvm\nRed Hat\n+reservations\n", ["libvirt", "scsi"]],
    ["kvm\nQEMU\nSeaBIOS\n", ["libvirt", "proxmox"]],
    ["none\nDell Inc.\n+ipmi\n", ["ipmi"]],
    ["none\nDell Inc.\n", ["manual", "off"]],
  ] as const;
  for (const [description, expected] of cases) {
    const { output } = await deploy("", { "systemd-detect-virt || true": description });
    assertEquals(output.match(/(?<=^ .* setup node1 .*--fencing )\w+/gm), [...expected], output);
    assertMatch(output, /No fencing: [^]*\n +Without a device.*\n( .* (manual|off)\n)*Nothing was/);
  }
});

Deno.test("--fencing accepts no password, and does not repeat one", async () => {
  for (
    const value of ["libvirt://root:hunter2@kvm", "ssh://root:hunter2@kvm", "ipmi://a:hunter2"]
  ) {
    const { output } = await deploy(`--fencing ${value}`, {});
    assertMatch(output, /write --fencing|--fencing must be/);
    assertNotMatch(output, /hunter2/);
  }
});

Deno.test("--fencing scsi registers the node with the mounted disk first", async () => {
  const { output, calls, written } = await deploy(
    "--fencing scsi",
    { sg_persist: "" },
    { "findmnt -S": 0 },
  );
  assertEquals(
    calls,
    ["node2", "node1"].map((node) =>
      `${node}  devices=/dev/sdb key=${
        reservationKey("shop", node)
      } action=on disable_timeout=true `
    ),
    output,
  );
  const config = parseConfigOrAbort(written);
  assert(config.fencing.devices.length === 1 && config.fencing.devices[0]!.unfencing);
  const grown = parseConfigOrAbort(written.replace('device = "/dev/sdb"', 'device = "/dev/sdc"'));
  assertThrows(() => requireReservedDisks(grown, []), Error, "params.devices /dev/sdb,/dev/sdc");
});

Deno.test("--fencing scsi refuses a disk without reservations, or with a foreign key", async () => {
  const cases = [
    [new Error("Illegal request"), /node2: No SCSI reservations: \/dev\/sdb .*Illegal request/],
    [
      "  PR generation=0x4, 1 registered reservation key follows:\n    0xab0001\n",
      /all its keys \(0xab0001\)/,
    ],
  ] as const;
  for (const [reply, expected] of cases) {
    const { output, written } = await deploy("--fencing scsi", { "sg_persist -n": reply });
    assertMatch(output, expected);
    assertEquals(written, "");
  }
});
