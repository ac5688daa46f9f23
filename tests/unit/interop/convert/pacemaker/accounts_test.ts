/** Tests that `hb convert` either converts or reports every attribute and `nvpair` of a CIB. */
import "../../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { parseConfig } from "../../../../../src/config/mod.ts";
import {
  convertConfigFiles,
  type ConverterInputFile,
} from "../../../../../src/interop/convert/mod.ts";
import { ConvertedConfigBuilder } from "../../../../../src/interop/convert/draft.ts";
import { convertPacemaker } from "../../../../../src/interop/convert/pacemaker/pacemaker.ts";
import { StatementConversionTracker } from "../../../../../src/interop/convert/statement.ts";
import { randomCib } from "../../../../contracts/conformance/random_cib.ts";
import { formatXmlTree, walkXmlTree } from "../../../../contracts/conformance/tree.ts";
import { fuzzRuns, mutatedText } from "../../../../support/fuzz.ts";

const read = (path: string) => Deno.readTextFileSync(new URL(path, import.meta.url));

function accountOf(name: string, text: string): StatementConversionTracker {
  const account = new StatementConversionTracker();
  const draft = new ConvertedConfigBuilder(account);
  const randomBytes = (count: number) => new Uint8Array(count);
  convertPacemaker({ files: [{ name, text }], draft, account, randomBytes });
  return account;
}

Deno.test("hb convert either converts or reports every attribute and nvpair of a random CIB", () => {
  for (let seed = 1; seed <= 60; seed++) {
    const cib = randomCib(seed);
    const configuration = cib.children.filter(({ name }) => name === "configuration");
    const count = configuration.flatMap(({ children }) => children)
      .flatMap((section) => [...walkXmlTree(section)])
      .reduce(
        (sum, { name, attributes }) =>
          sum + (name === "nvpair" ? 1 : Object.keys(attributes).length),
        0,
      );
    const account = accountOf("cib.xml", formatXmlTree(cib));
    assertEquals([account.statements.length, account.unhandled], [count, []], `seed ${seed}`);
  }
});

Deno.test("unknown CIB attributes are reported as not converted", () => {
  const text = '<cib><configuration><resources><primitive id="a" class="ocf" provider="x" ' +
    'type="y" colour="red"/></resources><constraints><rsc_location id="l" rsc="a" node="n" ' +
    'score="1" mood="good"/></constraints><nodes><node id="n"/></nodes></configuration></cib>';
  const { remarks } = convertConfigFiles(
    [{ name: "cib.xml", text }],
    (count) => new Uint8Array(count),
    null,
  );
  const unknown = remarks.filter(({ text }) =>
    text === "hb convert does not recognize this setting"
  );
  assertEquals(unknown.map(({ outcome }) => outcome), ["left", "left"]);
});

const COROSYNC = "totem {\n  cluster_name: a\n}\nnodelist {\n  node {\n    name: shop1\n" +
  "    ring0_addr: 10.0.0.1\n  }\n}\nquorum {\n  device {\n    model: net\n  }\n}\n";

const FILES: readonly ConverterInputFile[] = [
  { name: "cib.xml", text: read("cibs/groups_and_rules.xml") },
  { name: "cib.xml", text: read("cibs/templates_in_sets.xml") },
  { name: "cib.xml", text: formatXmlTree(randomCib(11)).replace(/<status>.*/s, "</cib>") },
  { name: "cib.xml", text: formatXmlTree(randomCib(31)).replace(/<status>.*/s, "</cib>") },
  { name: "shop.crm", text: read("cibs/promotable_group.crm") },
  {
    name: "shop.crm",
    text: read("../../../../golden/convert/crm_of_a_database_and_fencing.txt")
      .split(/^=== .*\n/m)[1] ?? "",
  },
  { name: "corosync.conf", text: COROSYNC },
];

Deno.test("converting randomly mutated Pacemaker files gives well-formed TOML, and every message has a text and a line number", async () => {
  const anyFile = fc.constantFrom(...FILES).chain(({ name, text }) =>
    mutatedText(text).map((other) => ({ name, text: other.toWellFormed() }))
  );
  let good = 0;
  await fc.assert(
    fc.property(anyFile, (file) => {
      const { config, remarks } = convertConfigFiles(
        [file],
        (count) => new Uint8Array(count).fill(7),
        null,
      );
      assert(remarks.every(({ statement: { line }, text }) => line > 0 && text !== ""));
      const { config: parsed, problems } = parseConfig(config, "cluster.toml");
      // Text copied from the input must stay inside its TOML comment or string. Otherwise it would
      // cause a syntax error or an unknown key.
      const broken = problems.filter(({ message }) =>
        /Cannot read|no such (key|table)/.test(message)
      );
      assertEquals(broken, []);
      good += parsed === null ? 0 : 1;
    }),
    fuzzRuns(300),
  );
  assert(good > 0);
});
