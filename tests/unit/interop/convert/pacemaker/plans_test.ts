/**
 * Tests that a CIB and the cluster.toml converted from it give the same plans. The CIBs in `cibs/`
 * were written for this test. Each is accompanied by the output of crmsh 4.4.1 for that CIB.
 */
import { assert, assertEquals } from "@std/assert";
import { convertConfigFiles } from "../../../../../src/interop/convert/mod.ts";
import { randomCib } from "../../../../contracts/conformance/random_cib.ts";
import {
  formatXmlTree,
  walkXmlTree,
  type XmlTree,
} from "../../../../contracts/conformance/tree.ts";
import { planOfCib, planOfConfig } from "./plans.ts";

const FOLDER = new URL("cibs/", import.meta.url);
const NO_LINK = /does not describe the cluster network/;

/** Returns the converted cluster.toml, or null if the conversion is incomplete. */
function converted(name: string, text: string): string | null {
  const { config, open, remarks } = convertConfigFiles(
    [{ name, text }],
    (count) => new Uint8Array(count),
    null,
  );
  const isWhole = remarks.every(({ outcome, text }) =>
    outcome === "needless" || NO_LINK.test(text)
  );
  return isWhole && open.length === 0 ? config : null;
}

const names = [...Deno.readDirSync(FOLDER)].map(({ name }) => name);
for (const name of names.filter((name) => name.endsWith(".xml")).toSorted()) {
  Deno.test(`converting the CIB ${name}, or its crmsh equivalent, gives a cluster.toml with the same plan as the CIB`, () => {
    const xml = Deno.readTextFileSync(new URL(name, FOLDER));
    const crm = Deno.readTextFileSync(new URL(name.replace(".xml", ".crm"), FOLDER));
    const plan = planOfCib(xml);
    assert(plan.some((line) => line.includes("Start")));
    assertEquals(planOfConfig(converted("cib.xml", xml) ?? ""), plan);
    assertEquals(planOfConfig(converted("shop.crm", crm) ?? ""), plan);
  });
}

Deno.test("a converted random CIB gives the same plan as the original", () => {
  let compared = 0;
  const seedCount = Number(Deno.env.get("FUZZ") ?? 150);
  for (let seed = 1; seed <= seedCount; seed++) {
    const cib = randomCib(seed);
    const xml = formatXmlTree(cib);
    // Pacemaker starts nothing if it must fence and has no device; hb only delays takeovers.
    const lacksDevice = /"stonith-enabled" value="true"/.test(xml) &&
      !xml.includes('class="stonith"');
    const config = isAboutFences(cib) || lacksDevice ? null : converted("cib.xml", xml);
    if (config === null) continue;
    const plan = planOfCib(xml);
    // Ignore monitors that are planned for the converted configuration but not for the CIB. Unlike
    // Pacemaker, hb monitors promoted instances by default.
    const ours = planOfConfig(config).filter((line) =>
      plan.includes(line) || !line.includes(" monitor=")
    );
    assertEquals(ours, plan, `seed ${seed}`);
    compared += 1;
  }
  assert(compared > seedCount / 10, `only ${compared} could be compared`);
});

/**
 * True if a constraint in the CIB refers to the fence device. Such a constraint cannot be
 * converted, because fence devices are not resources in hb.
 */
const isAboutFences = (cib: XmlTree): boolean =>
  [...walkXmlTree(cib)].filter(({ name }) => name === "constraints").flatMap((
    one,
  ) => [...walkXmlTree(one)])
    .some(({ attributes }) => Object.values(attributes).includes("fence"));
