/** Judges a reload by a sequence of readings of the server's processes, on a fake clock. */
import { assertEquals } from "@std/assert";
import { reloadAndVerify } from "../../../src/cli/control/verified_reload.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";

const CONFIG =
  `[cluster]\nname = "shop"\n${TWO_NODES}[[resource]]\nname = "web"\nagent = "systemd:web"`;
const [IDLE, READING] = ["0000", "0a01"];

const server = (program: string, signals: string, ...workers: string[]): string =>
  [`id 100 10 ${signals} /usr/sbin/${program}`, "1 0 wait", ...workers].join("\n");
const [OLD, NEW, PARSING] = ["2 0 ep_poll", "3 9 ep_poll", "3 9 0"];

const CASES: readonly [string, number, (ms: number) => string, string][] = [
  ["keeps its workers", 0, () => server("nginx", IDLE, OLD), "rejected"],
  ["reads for 40 s", 0, (ms) => server("nginx", READING, ms < 40_000 ? OLD : NEW), "loaded"],
  ["never finishes", 0, () => server("nginx", READING, OLD), "unverified"],
  [
    "starts a worker that gives up",
    0,
    (ms) => server("haproxy", IDLE, OLD, ...ms >= 0 && ms < 2000 ? [PARSING] : []),
    "rejected",
  ],
  ["exits", 0, (ms) => ms < 500 ? server("httpd", IDLE, OLD) : "", "rejected"],
  ["has one process", 0, () => server("nginx", IDLE), "unverified"],
  ["runs in a container", 0, () => server("conmon", IDLE, OLD), "unverified"],
  ["fails the command and ends", 1, (ms) => ms < 0 ? server("caddy", IDLE) : "", "rejected"],
  ["fails the command and keeps running", 1, () => server("caddy", IDLE), "failed"],
];

for (const [name, status, readAt, expected] of CASES) {
  Deno.test(`the reload of a server that ${name}: ${expected}`, async () => {
    let now = -1;
    const io = fakeIo({
      changes: {
        now: () => now,
        pause: (time) => Promise.resolve(void (now += time)),
        runTool: () => Promise.resolve({ status: 0, output: readAt(now) }),
        runOperation: () => {
          now = 0;
          return Promise.resolve(exitedOutcome(status));
        },
      },
    });
    const resource = parseConfig(CONFIG, "cluster.toml").config!.resources[0]!;
    assertEquals((await reloadAndVerify(resource, asNodeName("n1"), io)).kind, expected);
  });
}
