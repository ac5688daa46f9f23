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
  /** The output of the service's own tool. */
  readonly clusters?: string;
  /** When systemd mounted /srv/nfs. */
  readonly mountedAt?: string;
}

/** The disk /srv/data is managed. The tools that read the host's state print that of `host`. */
async function survey(name: string, host: Host): Promise<DataSurvey> {
  const tools = `systemctl() {
  case $* in
    *" /srv/nfs") echo "InactiveExitTimestamp=${host.mountedAt ?? ""}" ;;
    *) printf 'LoadState=loaded\\n%s\\n' "$SHOWN" ;;
  esac
}
findmnt() { if [ "$1" = --fstab ]; then echo "$FSTAB"; else printf '/ xfs\\n%s\\n' "$MOUNTED"; fi; }
pg_lsclusters() { echo "$CLUSTERS"; }
testparm() { echo "$CLUSTERS"; }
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
    [exec("-c /srv/data/a.conf"), exec("-c /etc/hosts"), "doubt"],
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

Deno.test("a file server lacks a share only if its whole configuration was read", async () => {
  const share = (name: string): string => `[${name}]\n\tpath = /srv/data/${name}\n`;
  const active = { clusters: `[global]\n${share("a")}${share("b")}` };
  const cases = [
    [`${active.clusters}${share("c")}`, undefined],
    [`[global]\n${share("a")}`, "doubt"],
    ["[global]", "doubt"],
    ["[global]\n\tinclude = /srv/data/shares.conf", undefined],
    ["", undefined],
  ] as const;
  for (const [clusters, expected] of cases) {
    assertEquals(await compare(active, { clusters }, "smbd"), expected, clusters);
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
      paths: [{
        ...{ setting: "DATA", path: "/srv/data/a", mountPoint: "/srv/data", storage: "disk" },
        written: `${folder}/link/a`,
      }],
      user: { name: "0", uid: 0 },
    });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

const withLines = (host: Host, ...lines: string[]): Host => ({
  ...host,
  unit: [...host.unit ?? [], ...lines],
});

async function inFolder(test: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.realPath(await Deno.makeTempDir({ dir: "/dev/shm" }));
  try {
    await test(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("another setting that names the disk does not excuse a local substitute", async () => {
  for (const line of ["WorkingDirectory=/srv/data", "Environment=UNUSED=/srv/data"]) {
    for (const path of ["/srv/data", "/srv/data/a"]) {
      const [active, standby] = [withLines(exec(path), line), withLines(exec("/var/lib/a"), line)];
      assertEquals(await compare(active, standby), "otherData", `${line} ${path}`);
    }
  }
  const line = "WorkingDirectory=/srv/data";
  const local = withLines(env("DATA=/var/lib/a"), line);
  assertEquals(await compare(withLines(DATA, line), local), "otherData");
});

Deno.test("a substitute is data unless it is a program or a text file, whatever its name", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/conf`, "port = 1\n");
    await Deno.writeTextFile(`${folder}/db`, "SQLite format 3\0");
    const cases = [
      ["/usr/local/shop/data", "otherData"],
      [folder, "otherData"],
      [`${folder}/db`, "otherData"],
      [`${folder}/conf /var/lib/a`, "otherData"],
      [`${folder}/conf`, "doubt"],
      ["/bin/sh", "doubt"],
      ["/dev/null", "doubt"],
    ] as const;
    for (const [args, expected] of cases) {
      assertEquals(await compare(exec("/srv/data/a"), exec(args)), expected, args);
    }
  }));

Deno.test("a word without a top directory is no path, unless the active node has it", async () => {
  const active = exec("/srv/data/a -p /Zx9hunter2");
  assert(!JSON.stringify(await survey("app", active)).includes("hunter2"));
  assertEquals(await compare(active, exec("data -p /Ab3hunter2")), "doubt");

  const unmounted = env("DATA=/hb-share/a");
  const mounted = { ...unmounted, mounted: "/hb-share nfs4", fstab: "/hb-share" };
  assertEquals(await compare(mounted, unmounted), "otherData");
});

/** The disk was mounted, and the service started, `seconds` after now. */
function startedIn(seconds: number, host: Host): Host {
  const time = new Date(Date.now() + seconds * 1000).toUTCString();
  const times = [`InactiveExitTimestamp=${time}`, `ActiveEnterTimestamp=${time}`];
  return withLines(host, "ActiveState=active", ...times);
}

Deno.test("a missing link or environment file counts only if the start has not made it", () =>
  inFolder(async (folder) => {
    const made = `${folder}/made`;
    const linked = env(`DATA=${made}/a`);
    const generated = env("DATA=/var/lib/a", `EnvironmentFiles=${made} (ignore_errors=yes)`);
    const link = (): Promise<void> => Deno.symlink("/srv/data", made);
    const write = (): Promise<void> => Deno.writeTextFile(made, "DATA=/srv/data/a");
    const copied = async (): Promise<void> => {
      await link();
      await runHostUtility(["touch", "--no-dereference", "--date=yesterday", made]);
    };
    const cases = [
      [copied, linked, linked, 0, undefined],
      [link, linked, linked, 0, undefined],
      [link, linked, linked, -3600, undefined],
      [link, linked, linked, 3600, "otherData"],
      [link, linked, env("DATA=/var/lib/a"), 0, "otherData"],
      [write, generated, generated, 0, undefined],
      [write, generated, generated, 3600, "otherData"],
      [write, generated, generated, -3600, "otherData"],
    ] as const;
    for (const [make, active, standby, seconds, expected] of cases) {
      await make();
      const one = { ...await survey("app", startedIn(seconds, active)), node: "n1" };
      await Deno.remove(made);
      const other = { ...await survey("app", standby), node: "n2" };
      assertEquals(findDataMismatch("app", one, other)?.kind, expected, `${make.name} ${seconds}`);
    }
  }));

Deno.test("the age of a permanent share does not excuse a missing link", () =>
  inFolder(async (folder) => {
    const share = { mounted: "/srv/nfs nfs4", fstab: "/srv/nfs" };
    const linked = { ...env(`DATA=${folder}/link/a`), ...share };
    await Deno.symlink("/srv/nfs", `${folder}/link`);
    const active = { ...startedIn(3600, linked), ...share, mountedAt: "2001-01-01" };
    const one = { ...await survey("app", active), node: "n1" };
    await Deno.remove(`${folder}/link`);
    const other = { ...await survey("app", linked), node: "n2" };
    assertEquals(findDataMismatch("app", one, other)?.kind, "otherData");
  }));

Deno.test("a chown after the start does not make a link new", () =>
  inFolder(async (folder) => {
    await Deno.symlink("/srv/data", `${folder}/link`);
    // The start's margin of ten seconds begins between the link's creation and the chown.
    const active = startedIn(11, env(`DATA=${folder}/link/a`));
    await new Promise((resolve) => setTimeout(resolve, 1200));
    await runHostUtility(["chown", "--no-dereference", `${Deno.uid()}`, `${folder}/link`]);
    assertEquals((await survey("app", active)).paths.map(({ hasNewLink }) => hasNewLink), [
      undefined,
    ]);
  }));
