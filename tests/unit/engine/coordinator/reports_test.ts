import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import fc from "fast-check";
import { PeerReportStore } from "../../../../src/engine/coordinator/mod.ts";
import {
  asFenceDeviceName,
  asNodeName,
  asResourceId,
  EMPTY_FENCING_REPORT,
  type ResourceReport,
} from "../../../../src/model/mod.ts";
import type { ReportMessage } from "../../../../src/engine/wire/mod.ts";
import { STOPPED } from "../scheduler/schedule_scenario.ts";

const N1 = asNodeName("n1");

/**
 * Builds a message with the changes to n1's report between the versions `base` and `version`.
 * `resources` maps resource IDs to fail counts.
 */
const message = (
  base: number,
  version: number,
  resources: Readonly<Record<string, number>> = {},
  gone: readonly string[] = [],
  generation = 1,
): ReportMessage => ({
  kind: "report",
  base,
  report: {
    node: N1,
    generation,
    version,
    configDigest: "d",
    follows: null,
    cutOffFor: null,
    attributes: {},
    written: {},
    fencing: EMPTY_FENCING_REPORT,
    fenced: {},
    watchdog: null,
    pings: {},
    resources: Object.fromEntries(
      Object.entries(resources).map(([id, failcount]): [string, ReportResource] => [
        id,
        { ...STOPPED, failcount },
      ]),
    ),
  },
  gone: gone.map(asResourceId),
  settings: {},
  blocked: [],
  pending: [],
});
type ReportResource = ResourceReport;

const known = (reports: PeerReportStore) =>
  Object.fromEntries(
    Object.entries(reports.of(N1)?.resources ?? {}).map(([id, { failcount }]) => [id, failcount]),
  );

Deno.test("an incremental report updates, adds and removes resources in the receiver's copy of the node's report", () => {
  const reports = new PeerReportStore();
  assertEquals(reports.take(N1, 1, message(0, 3, { a: 0, b: 0 })), true);
  assertEquals(reports.take(N1, 1, message(3, 5, { b: 2, c: 0 }, ["a"])), true);
  assertEquals(known(reports), { b: 2, c: 0 });
  assertEquals(reports.of(N1)?.version, 5);
});

Deno.test("an incremental report is not applied if the report version that it builds on has not arrived", () => {
  const reports = new PeerReportStore();
  assertEquals(reports.take(N1, 1, message(2, 3, { a: 0 })), false);
  assertEquals(reports.of(N1), null);
  reports.take(N1, 1, message(0, 3, { a: 0 }));
  assertEquals(reports.take(N1, 1, message(4, 5, { a: 2 })), false, "version 4 is missing");
  assertEquals(known(reports), { a: 0 });
});

Deno.test("a report that is older than the stored one is ignored", () => {
  const reports = new PeerReportStore();
  reports.take(N1, 1, message(0, 5, { a: 5 }));
  assertEquals(reports.take(N1, 1, message(2, 4, { a: 4 })), true);
  assertEquals(reports.take(N1, 1, message(0, 4, { a: 4 })), true);
  assertEquals(known(reports), { a: 5 });
});

Deno.test("a receiver that has report version 5 applies an incremental report that covers versions 2 to 6", () => {
  const reports = new PeerReportStore();
  reports.take(N1, 1, message(0, 5, { a: 5 }));
  assertEquals(reports.take(N1, 1, message(2, 6, { a: 6, b: 3 })), true);
  assertEquals(known(reports), { a: 6, b: 3 });
});

Deno.test("the first report after a peer's daemon restarts must be a full report", () => {
  const reports = new PeerReportStore();
  reports.take(N1, 1, message(0, 9, { a: 9 }));
  assertEquals(reports.take(N1, 2, message(1, 2, { b: 0 }, [], 2)), false);
  assertEquals(reports.take(N1, 2, message(0, 3, { b: 1 }, [], 2)), true);
  assertEquals(known(reports), { b: 1 });
});

Deno.test("a report is ignored if the node name or generation in it does not match its sender", () => {
  const reports = new PeerReportStore();
  assertEquals(reports.take(asNodeName("n2"), 1, message(0, 1, { a: 0 })), true);
  assertEquals(reports.take(N1, 2, message(0, 1, { a: 0 })), true);
  assertEquals(reports.of(N1), null);
});

Deno.test("PeerReportStore.current returns null if the stored report is from another generation or is older than the requested version", () => {
  const reports = new PeerReportStore();
  reports.take(N1, 1, message(0, 5));
  assertEquals(reports.current(N1, 1, 5)?.version, 5);
  assertEquals(reports.current(N1, 1, 6), null);
  assertEquals(reports.current(N1, 2, 1), null);
  reports.forget(N1);
  assertEquals(reports.current(N1, 1, 5), null);
});

Deno.test("after incremental reports are lost or reordered, one full report brings the stored report up to date", async () => {
  const change = fc.tuple(fc.constantFrom("a", "b", "c"), fc.nat({ max: 3 }));
  const travels = fc.array(fc.record({ lost: fc.boolean(), delay: fc.nat({ max: 3 }) }));
  await fc.assert(fc.property(fc.array(change, { maxLength: 20 }), travels, (changes, travels) => {
    const reports = new PeerReportStore();
    const truth: Record<string, number> = {};
    const whole = (version: number) => message(0, version, truth);
    const underWay = changes.flatMap(([id, what], version) => {
      const gone = what === 0;
      if (gone) delete truth[id];
      else truth[id] = what;
      const { lost = false, delay = 0 } = travels[version] ?? {};
      const sent = version === 0
        ? whole(1)
        : message(version, version + 1, gone ? {} : { [id]: what }, gone ? [id] : []);
      return lost ? [] : [{ sent, at: version + delay }];
    }).toSorted((one, other) => one.at - other.at);
    for (const { sent } of underWay) reports.take(N1, 1, sent);
    const behind = reports.current(N1, 1, changes.length) === null;
    if (behind) reports.take(N1, 1, whole(changes.length));
    assertEquals(known(reports), truth);
  }));
});

Deno.test("if an incremental report omits the fencing state, the receiver keeps the fencing state that it has stored", () => {
  const reports = new PeerReportStore();
  const fencing = {
    attempts: [],
    devices: [{ device: asFenceDeviceName("ipmi"), state: "works" as const, why: "" }],
  };
  const first = message(0, 1);
  reports.take(N1, 1, { ...first, report: { ...first.report, fencing } });
  const second = message(1, 2);
  reports.take(N1, 1, { ...second, report: { ...second.report, fencing: null } });
  assertEquals(reports.of(N1)?.fencing, fencing);
});

Deno.test("an incremental report updates only the node attributes that it lists, and a null value deletes an attribute", () => {
  const reports = new PeerReportStore();
  const sendAttributes = (
    base: number,
    version: number,
    attributes: Record<string, string | null>,
  ) => {
    const whole = message(base, version);
    return reports.take(N1, 1, { ...whole, report: { ...whole.report, attributes } });
  };
  const known = () => reports.of(N1)?.attributes;
  sendAttributes(0, 1, { a: "1", b: "2" });
  sendAttributes(1, 2, { b: null, c: "3" });
  assertEquals(known(), { a: "1", c: "3" });
  sendAttributes(2, 3, {});
  assertEquals(known(), { a: "1", c: "3" });
  sendAttributes(0, 4, { d: "4" });
  assertEquals(known(), { d: "4" }, "a full report replaces all attributes");
});

Deno.test("if an incremental report arrives out of order, it is applied once the preceding report arrives", () => {
  const reports = new PeerReportStore();
  reports.take(N1, 1, message(0, 1, { a: 1 }));
  assertEquals(reports.take(N1, 1, message(2, 3, { b: 3 })), false);
  assertEquals(reports.take(N1, 1, message(1, 2, { a: 2 })), true);
  const { version, resources } = reports.of(N1)!;
  assertEquals([version, Object.values(resources).map(({ failcount }) => failcount)], [3, [2, 3]]);
});
