/** The status while hb restarts a failed instance of a clone. */
import { assertEquals } from "@std/assert";
import type { ResourceStatusOnNode } from "../../../../src/engine/node/mod.ts";
import { asResourceId } from "../../../../src/model/mod.ts";
import { nagiosResultOf, statusWarningsOf } from "../../../../src/views/status/mod.ts";
import {
  FAILED_MONITOR,
  FIXTURE_TIME,
  n1,
  n2,
  operationEntry,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  unitViewOf,
} from "./documents.ts";

const CLONE = {
  of: asResourceId("nginx"),
  promotable: false,
  unique: false,
  max: 2,
  promotedMax: 0,
};

const ago = (millis: number) => ({ wall: FIXTURE_TIME - millis });
const FAILURE = { ...FAILED_MONITOR, ...ago(20_000) };
const stop = (millis: number) => operationEntry({ action: "stop", ...ago(millis) });
const RESTARTED = [FAILURE, stop(19_000), operationEntry(ago(18_000))];

const CASES: readonly [string, Partial<ResourceStatusOnNode>, boolean][] = [
  ["during the stop", { state: "failed", busy: "stop", history: [FAILURE] }, true],
  ["between the stop and the start", { history: [FAILURE, stop(50)] }, true],
  ["during the start", { busy: "start", history: [FAILURE, stop(19_000)] }, true],
  ["after the start", { state: "started", history: RESTARTED }, false],
  ["during a later stop", { state: "started", busy: "stop", history: RESTARTED }, false],
  ["if hb leaves it stopped", { history: [FAILURE, stop(19_000)] }, false],
];

for (const [when, changes, warns] of CASES) {
  Deno.test(`a failed instance is ${warns ? "" : "not "}reported as recovering ${when}`, () => {
    const failed = reportOnNode(n2, "stopped", { failcount: 1, lastFailure: FAILURE, ...changes });
    const nginx = resourceViewOf("nginx", "systemd:nginx", [reportOnNode(n1, "started"), failed]);
    const document = statusDocumentOf({
      units: [unitViewOf([nginx], { isGroup: false, clone: CLONE })],
    });

    const codes = statusWarningsOf(document).map(({ code }) => code);

    assertEquals(codes.includes("instance_recovering"), warns);
    assertEquals(JSON.stringify(nagiosResultOf(document)).includes("CLUSTER WARN"), warns);
  });
}
