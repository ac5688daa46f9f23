/** Runs the survey's script for two nodes, and compares the results as their daemons would. */
import { assert, assertEquals } from "@std/assert";
import { readUnitStorage } from "../../../src/host/facts/unit_storage.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { type DataSurvey, findDataMismatch } from "../../../src/model/mod.ts";

interface Host {
  /** Properties of the service, as systemctl shows them. */
  readonly unit?: readonly string[];
  readonly mounted?: string;
  readonly fstab?: string;
  readonly clusters?: string;
}

/** The disk /srv/data is managed. The tools that read the host's state print that of `host`. */
async function survey(name: string, host: Host): Promise<DataSurvey> {
  const tools = `systemctl() { printf 'LoadState=loaded\\n%s\\n' "$SHOWN"; }
findmnt() { if [ "$1" = --fstab ]; then echo "$FSTAB"; else printf '/ xfs\\n%s\\n' "$MOUNTED"; fi; }
pg_lsclusters() { echo "$CLUSTERS"; }
`;
  const { unit = [], mounted = "", fstab = "", clusters = "" } = host;
  const values = { SHOWN: unit.join("\n"), MOUNTED: mounted, FSTAB: fstab, CLUSTERS: clusters };
  const environment = Object.entries(values).map((one) => one.join("="));
  const { survey } = await readUnitStorage(
    name,
    ([, , script, ...args], kept) =>
      runHostUtility(["env", ...environment, "sh", "-c", tools + script, ...args], 60_000, kept),
    { managed: ["/srv/data"] },
  );
  assert(survey !== null);
  return survey;
}

async function compare(active: Host, standby: Host, name = "app"): Promise<string | undefined> {
  const [one, other] = [await survey(name, active), await survey(name, standby)];
  return findDataMismatch(name, { ...one, node: "n1" }, { ...other, node: "n2" })?.kind;
}

const env = (values: string, ...more: string[]): Host => ({
  unit: [`Environment=${values}`, ...more],
});
const exec = (args: string): Host => ({
  unit: [`ExecStart={ path=/bin/app ; argv[]=/bin/app ${args} ; ignore_errors=no ; pid=0 }`],
});
const DATA = env("DATA=/srv/data/a");

Deno.test("only a substitute for all shared paths of a unit proves other data", async () => {
  const nfs = { ...env("DATA=/srv/nfs/a"), mounted: "/srv/nfs nfs4" };
  const cases = [
    [DATA, DATA, undefined],
    [DATA, env("DATA=/var/lib/a"), "otherData"],
    [DATA, env('"A=b c" DATA=/srv/data/a/ OTHER=/var/lib/b', "User=root"), undefined],
    [DATA, exec("--dir=/srv/data/a"), undefined],
    [DATA, {}, "doubt"],
    [DATA, env("DATA=/srv/data/b"), "doubt"],
    [exec("/opt/a.py -d /srv/data/a"), exec("/opt/a.py -d /var/lib/a"), "otherData"],
    [exec("/var/a.py -d /srv/data/a"), exec("/var/a.py"), "doubt"],
    [exec("run -v /srv/data/a:/data"), exec("run -v /var/lib/a:/data"), "otherData"],
    [exec("-c /srv/data/a.conf"), exec("-c /etc/a.conf"), "doubt"],
    [exec("--log-dir /srv/data/x"), exec("--log-dir /var/x"), undefined],
    [env("A=/srv/data/a B=/srv/data/b"), env("A=/srv/data/a B=/var/b"), "doubt"],
    [env("", "WorkingDirectory=/srv/data"), env("", "WorkingDirectory=/var/lib/a"), "doubt"],
    [env("DATA=/var/lib/a"), env("DATA=/var/lib/b"), undefined],
    [{ ...nfs, fstab: "/srv/nfs" }, env("DATA=/srv/nfs/a"), "otherData"],
    [{ ...nfs, fstab: "/srv/nfs" }, nfs, undefined],
    // A script may mount the share at the start.
    [nfs, env("DATA=/srv/nfs/a"), undefined],
  ] as const;
  for (const [active, standby, expected] of cases) {
    assertEquals(await compare(active, standby), expected, JSON.stringify([active, standby]));
  }
});

Deno.test("a known service is compared by the data directory of its own instance", async () => {
  const main = (path: string): string => `15 main 5432 down postgres ${path} log`;
  const active = {
    clusters: `${main("/srv/data/a")}\n15 other 5433 down postgres /srv/data/b log`,
  };
  const cases = [
    [main("/srv/data/a"), undefined],
    [main("/srv/data/b"), "otherData"],
    [main("/var/lib/postgresql"), "otherData"],
    ["", undefined],
  ] as const;
  for (const [clusters, expected] of cases) {
    assertEquals(await compare(active, { clusters }, "postgresql@15-main"), expected, clusters);
  }
});

Deno.test("the survey reads environment files and local links, and reports the user of a disk", async () => {
  // A path in /tmp would count as temporary.
  const folder = await Deno.realPath(await Deno.makeTempDir({ dir: "/dev/shm" }));
  try {
    await Deno.symlink("/srv/data", `${folder}/link`);
    await Deno.writeTextFile(`${folder}/env`, `DATA="${folder}/link/a"\nPASSWORD=/srv/data/x`);
    const host = env(
      "DATA=/var/lib/a",
      `EnvironmentFiles=${folder}/env (ignore_errors=no)`,
      "User=0",
    );
    assertEquals(await survey("app", host), {
      paths: [{ setting: "DATA", path: "/srv/data/a", mountPoint: "/srv/data", storage: "disk" }],
      user: { name: "0", uid: 0 },
    });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
