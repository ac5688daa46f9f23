/** Tests the host checks and the planned steps of `hb setup --config`. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import type { UnescapedCliIo } from "../../../src/cli/io.ts";
import { ok } from "../../../src/base/mod.ts";
import { fakeShell, firewalld, naming, type ShellReplies } from "./fake_shell.ts";
import { fakeIo } from "./fake_io.ts";

const CONFIG = `[cluster]
name = "web"
[[node]]
name = "node1.example.com"
[[node]]
name = "node2.example.com"
[[link]]
kind = "ucast"
interface = "eth1"
addresses = { "node1.example.com" = "192.168.1.1", "node2.example.com" = "10.2.0.2" }
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.255.0.100/32", interface = "lo" }
[[resource]]
name = "nginx"
agent = "systemd:nginx"
`;
const KEYS = `old ${"ab".repeat(32)}\n`;
const FILES = { "new/cluster.toml": CONFIG, "new/keys": KEYS };
const SETUP = "setup --config new/cluster.toml node1 node2";
const OTHER_SUBNET = "2: eth1    inet 10.2.0.2/24 scope global eth1\n";
const EDITED = CONFIG.replace("eth1", "eth9");

async function expect(
  status: number,
  line: string,
  text: string,
  replies: ShellReplies | ((number: string) => ShellReplies) = {},
  files: Readonly<Record<string, string>> = FILES,
  onInterrupt: UnescapedCliIo["onInterrupt"] = () => () => {},
): Promise<string> {
  const io = fakeIo({
    files,
    changes: {
      onInterrupt,
      namesIn: () => Promise.resolve(ok(Object.keys(files).map((path) => path.slice(4)))),
      openRootShell: (destination) => {
        const number = destination?.at(-1) ?? "";
        const subnet: ShellReplies = number === "2" ? { "ip -o address": OTHER_SUBNET } : {};
        const own = typeof replies === "function" ? replies(number) : replies;
        return Promise.resolve(ok(fakeShell(number, { ...subnet, ...own })));
      },
    },
  });
  const actual = await main(line.split(" "), io);
  const output = [...io.printed, ...io.complaints].join("\n");
  assertStringIncludes(output, text);
  assertEquals(actual, status, output);
  assert(!output.includes("abab"), "the key was printed");
  return output;
}

Deno.test("hb setup --config --dry-run accepts nodes in different subnets and prints the planned steps", async () => {
  const line = `${SETUP} --dry-run`;
  await expect(0, line, "node2.example.com: enable and start hb");
  await expect(0, line, "There is no new/keys", {}, { "new/cluster.toml": CONFIG });
  await expect(0, line, "copy the unused", { "cat /etc/hb/cluster.toml": EDITED });
  await expect(0, line, "hb will then open it on the others", firewalld(""));
  await expect(0, `${line} --no-start`, "you must open the ports of nginx", firewalld(""));
});

Deno.test("hb setup --config validates with the OCF agents before it starts hb", async () => {
  const line = `${SETUP} --dry-run`;
  const step = "node2.example.com: let the OCF agents validate";
  const files = { "new/cluster.toml": CONFIG.replace("systemd:nginx", "ocf:heartbeat:apache") };
  const output = await expect(0, line, step, {}, files);
  assert(output.indexOf(step) < output.indexOf("enable and start hb"), output);
  await expect(0, `${line} --no-start`, step, {}, files);
  assert(!(await expect(0, line, "Plan:")).includes(step));
});

Deno.test("hb setup --no-start writes cluster.toml and the keys file while an old cluster is running, and starts nothing", async () => {
  const written: string[] = [];
  const oldCluster: ShellReplies = {
    "for unit in pacemaker": 1,
    "--udp": "UNCONN 0 0 0.0.0.0:694 0.0.0.0:*",
    "-- nginx": "LoadState=loaded\nActiveState=active",
    "mv -f": (input) => void written.push(input),
    "hb install": 0,
    "hb check": 0,
  };
  await expect(0, `${SETUP} --no-start --yes`, "The hosts are prepared", oldCluster);
  assertEquals(written.sort(), [CONFIG, CONFIG, KEYS, KEYS]);
  await expect(1, `${SETUP} --yes`, "Nothing was changed", oldCluster);
});

Deno.test("Ctrl-C ends hb setup after the current step, and explains how to resume", async () => {
  let interrupt = (): void => {};
  const replies: ShellReplies = { "keys.part": () => interrupt() };
  const resume = "Interrupted\nThe completed steps remain in effect";
  await expect(130, `${SETUP} --yes`, resume, replies, FILES, (act) => {
    interrupt = act;
    return () => {};
  });
});

Deno.test("hb setup --config rejects invalid files and unsuitable hosts before it changes any host", async () => {
  const line = `${SETUP} --yes`;
  const cases: readonly (readonly [string, ShellReplies, Record<string, string>?])[] = [
    ["Cannot read new/cluster.toml", {}, {}],
    ["new/cluster.toml:1:", {}, { "new/cluster.toml": "[cluster" }],
    ["new/keys:1:", {}, { ...FILES, "new/keys": "junk" }],
    ["differs from the keys file to deploy", { "cat /etc/hb/keys": KEYS.replace("ab", "cd") }],
    ["contains saved state", { "state.json": 0 }],
    ["differs from the file to deploy", { "cat /etc/hb/cluster.toml": EDITED, "state.json": 0 }],
    ["differs from the file to deploy", {
      "cat /etc/hb/cluster.toml": CONFIG.replace('"web"', '"other"'),
    }],
    ["10.255.0.100 is already in use", { "ip neighbor": "10.255.0.100\n" }],
  ];
  for (const [text, replies, files] of cases) {
    assertStringIncludes(await expect(1, line, text, replies, files), "Nothing was changed");
  }
  const sshd = { "new/cluster.toml": CONFIG.replace(":nginx", ":sshd") };
  await expect(1, `${line} --local-data`, "lock you out", {}, sshd);
  await expect(1, line.replace(" node2", ""), "List one host for each node");
  await expect(64, `${SETUP} --vip 10.0.0.1`, "--vip cannot be used with --config");
  await expect(64, "setup node1 node2 --vip 10.0.0.1 --no-start", "--no-start requires --config");
  await expect(64, "setup node1 --vip 10.0.0.1", "at least two hosts");
});

Deno.test("hb setup --config adopts an equal certificate, and warns of one that differs", async () => {
  const [key, line] = ["/etc/pki/site.crt", `${SETUP} --dry-run`];
  const text = `${CONFIG}preflight = ["nginx", "-t"]\ncompare = ["/etc/nginx"]\n`;
  const files = { ...FILES, "new/cluster.toml": text };
  const [step, warning] = ["record the files outside compare", `between the nodes: ${key}`];
  assert(!(await expect(0, line, step, naming(key, "a"), files)).includes(warning));
  assert(!(await expect(0, line, warning, (number) => naming(key, number), files)).includes(step));
});
