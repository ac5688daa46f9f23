import { assertEquals, assertStringIncludes } from "@std/assert";
import { NOTHING_OBSERVED } from "../../../../src/engine/node/mod.ts";
import { asResourceId, type WidePrefix } from "../../../../src/model/mod.ts";
import { nagiosResultOf } from "../../../../src/views/status/text/nagios.ts";
import { n1, n2, statusDocumentOf, web } from "../../views/status/documents.ts";
import { Rig, WEB } from "./rig.ts";

const WIDE: WidePrefix = {
  resource: asResourceId("vip"),
  address: "10.0.0.9/24",
  hostPrefix: 26,
  command: "hb set resource.vip.params.address 10.0.0.9/26",
};

Deno.test("a wide prefix causes one warning until it is corrected, and the address still moves", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.readiness.enable();
  const statusWith = (widePrefixes: readonly WidePrefix[]): ReturnType<typeof nagiosResultOf> => {
    for (const name of [n1, n2]) {
      rig.sendInput(name, { kind: "hostObserved", facts: { ...NOTHING_OBSERVED, widePrefixes } });
    }
    rig.run(3000);
    return nagiosResultOf(statusDocumentOf(rig.daemons.get(n2)!.node.snapshot(rig.now)));
  };
  const { code, line } = statusWith([WIDE]);
  assertEquals([code, line.match(/prefix too wide/g)?.length], [1, 1]);
  assertStringIncludes(line, "vip has 10.0.0.9/24, but the subnet of n1 is a /26");
  assertEquals(rig.sendRequest(n1, { kind: "move", unit: web, to: n2 }), null);
  rig.run(1000);
  assertEquals(rig.runsOn(n2), ["vip", "nginx"]);
  assertEquals(statusWith([]).code, 0);
});
