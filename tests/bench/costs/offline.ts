/** The costs of the commands that need only files: `hb convert` and `hb check`. */
import { type HbExecutableArgv, labClusterToml } from "../../../src/cli/demo/lab/mod.ts";
import * as inputs from "./inputs.ts";
import { commandCost, leastOf } from "./processor_time.ts";
import { atBothSizes, type Pair, type Row } from "./row.ts";

interface Input {
  readonly name: string;
  readonly command: "convert" | "check";
  /** Returns the text of each file, by its name. */
  readonly files: (services: readonly inputs.Service[]) => Readonly<Record<string, string>>;
}

const clusterToml = (more: string): string =>
  labClusterToml({ nodes: ["n1", "n2"], directory: "/etc/hb", more, groups: [] });

const PCS: Input = {
  name: "pcs",
  command: "convert",
  files: (services) => ({ "cluster.sh": inputs.pcsScript(services) }),
};
const CRM: Input = {
  name: "crm",
  command: "convert",
  files: (services) => ({ "cluster.crm": inputs.crmConfiguration(services) }),
};
const CIB: Input = {
  name: "CIB",
  command: "convert",
  files: (services) => ({ "cib.xml": inputs.cib(services) }),
};
const HARESOURCES: Input = {
  name: "haresources",
  command: "convert",
  files: (services) => ({ "ha.cf": inputs.HA_CF, haresources: inputs.haresources(services) }),
};
const KEEPALIVED: Input = {
  name: "keepalived",
  command: "convert",
  files: (services) => ({ "keepalived.conf": inputs.keepalivedConf(services) }),
};
const UNCONSTRAINED: Input = {
  name: "no colocations",
  command: "check",
  files: (services) => ({ "cluster.toml": clusterToml(inputs.tomlTables(services)) }),
};
const COLOCATED: Input = {
  name: "all colocated with one",
  command: "check",
  files: (services) => ({
    "cluster.toml": clusterToml(inputs.tomlTables(services) + inputs.tomlColocations(services)),
  }),
};

/** Each input with its floor, its numbers of services, and their programs. */
const CASES: readonly (readonly [Input, floor: Input, sizes: Pair, roles: readonly string[]])[] = [
  [PCS, CRM, [5, 50], inputs.ROLES],
  [HARESOURCES, CIB, [50, 500], inputs.ROLES],
  [KEEPALIVED, CIB, [200, 2000], []],
  [COLOCATED, UNCONSTRAINED, [200, 2000], []],
];

export async function* offlineCosts(hb: HbExecutableArgv): AsyncGenerator<Row> {
  for (const [input, floor, sizes, roles] of CASES) {
    const costAt = (one: Input, size: number) => costOf(hb, one, inputs.servicesOf(size, roles));
    yield {
      operation: `\`${input.command}\`, ${input.name}`,
      sizes: [sizes[0] * (1 + roles.length), sizes[1] * (1 + roles.length)],
      unit: "resources",
      costs: await atBothSizes(sizes, (size) => costAt(input, size)),
      floor: [floor.name, await costAt(floor, sizes[1])],
    };
  }
}

async function costOf(
  hb: HbExecutableArgv,
  input: Input,
  services: readonly inputs.Service[],
): Promise<number> {
  const directory = await Deno.makeTempDir({ prefix: "hb-costs-" });
  try {
    const paths = Object.entries(input.files(services)).map(([name, text]) => {
      Deno.writeTextFileSync(`${directory}/${name}`, text);
      return `${directory}/${name}`;
    });
    // A conversion that leaves a decision to the administrator has status 1.
    const maxStatus = input.command === "convert" ? 1 : 0;
    return await leastOf(() => commandCost([...hb, input.command, ...paths], maxStatus));
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
