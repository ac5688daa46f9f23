/**
 * `deno task bench large-site [EXECUTABLE]`: the longest delay of the daemon's main loop, which sends
 * the heartbeats, while it compares a large nginx configuration. See tests/bench/README.md.
 */
import {
  DemoLab,
  type HbExecutableArgv,
  labClusterToml,
  sleepMillis,
} from "../../src/cli/demo/lab/mod.ts";

/** Long enough for two passes over the files. */
const LENGTH = 75_000;
const NAME_LENGTH = 255;

interface Shape {
  readonly title: string;
  readonly sites: number;
  readonly namedPerSite: number;
}

const SHAPES: readonly Shape[] = [
  { title: "1 site", sites: 1, namedPerSite: 1 },
  { title: "990 sites, 990 named files", sites: 990, namedPerSite: 1 },
  { title: "1 site, 20,000 named files", sites: 1, namedPerSite: 20_000 },
  { title: "2,000 sites, 20,000 named files", sites: 2000, namedPerSite: 10 },
];

export async function measureLargeSite(
  hb: HbExecutableArgv,
  baseline: string | undefined,
): Promise<void> {
  const contenders: readonly (readonly [string, HbExecutableArgv])[] = [
    ["hb", hb],
    ...baseline === undefined ? [] : [["baseline", [Deno.realPathSync(baseline)]] as const],
  ];
  for (const shape of SHAPES) {
    for (const [name, executable] of contenders) {
      console.log(`${shape.title}, ${name}: ${await measure(executable, shape)}`);
    }
  }
}

async function measure(hb: HbExecutableArgv, shape: Shape): Promise<string> {
  const lab = await DemoLab.open({ hb, nodes: 2 });
  const root = await Deno.makeTempDir({ dir: "/tmp" });
  try {
    writeSite(root, shape);
    const more = `preflight = ["${root}/nginx", "-t", "-c", "${root}/etc/nginx.conf"]
      compare = ["${root}/etc"]`;
    const groups = [{ name: "web", address: "10.77.0.200", agent: `lsb:${lab.service}`, more }];
    await lab.configure(labClusterToml({ nodes: lab.names, directory: lab.directory, groups }));
    lab.nodes.forEach((node) => node.start());
    await sleepMillis(LENGTH);
    const documents = await Promise.all(lab.nodes.map((node) => node.status()));
    if (documents.includes(null)) return "a daemon does not answer";
    const delay = Math.max(...documents.map((one) => one!.snapshot.pace.worstLateness));
    const gaps = JSON.stringify(documents[0]).match(/(?<=cannot compare )[^";]*/)?.[0];
    return `${Math.round(delay)} ms; ${gaps === undefined ? "compared" : `not compared: ${gaps}`}`;
  } finally {
    await lab.close();
    await Deno.remove(root, { recursive: true });
  }
}

/** The server's syntax test is `true`, because the test's time is not the daemon's. */
function writeSite(root: string, { sites, namedPerSite }: Shape): void {
  const nameOf = (start: string, end: string): string =>
    start.padEnd(NAME_LENGTH - end.length, "x") + end;
  Deno.mkdirSync(`${root}/etc/conf.d`, { recursive: true });
  Deno.mkdirSync(`${root}/users`);
  Deno.writeTextFileSync(`${root}/nginx`, "#!/bin/sh\n", { mode: 0o755 });
  Deno.writeTextFileSync(`${root}/etc/nginx.conf`, "http { include conf.d/*.conf; }\n");
  for (let site = 0; site < sites; site += 1) {
    const locations = Array.from({ length: namedPerSite }, (_, at) => {
      const file = `${root}/users/${nameOf(`${site}-${at}`, "")}`;
      Deno.writeTextFileSync(file, `${site}:${at}\n`);
      return `location /${at}/ { auth_basic_user_file ${file}; }\n`;
    });
    const path = `${root}/etc/conf.d/${nameOf(`${site}`, ".conf")}`;
    Deno.writeTextFileSync(path, `server {\n${locations.join("")}}\n`);
  }
}
