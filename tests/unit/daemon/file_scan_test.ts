/** Hashes the compared files through the real child process. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { clusterMounts, hashComparedFiles } from "../../../src/daemon/checks/observe/files.ts";
import { FileScanner } from "../../../src/daemon/checks/observe/scanner.ts";
import {
  FileComparison,
  findFileDifferences,
} from "../../../src/engine/node/readiness/file_comparison.ts";
import { hashFiles } from "../../../src/files/mod.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";
import { asNodeName, type FileDigests, type Instant } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { HB_FROM_SOURCE as HB } from "../../support/hb_from_source.ts";

const run: RunUtility = (argv, kept) => runHostUtility(argv, 60_000, kept);
const at = (seconds: number): Instant => seconds * 1000 as Instant;
const configOf = (resource: Readonly<Record<string, readonly string[]>>) =>
  clusterConfig({ nodes: 2, alone: Object.keys(resource), resource });

/** Runs `script` in a new directory, and hashes its subdirectory `etc`. `srv` is shared storage. */
async function hashed(script: string, exclude: readonly string[] = []) {
  const root = await Deno.realPath(await Deno.makeTempDir());
  try {
    const made = await run(["sh", "-ec", `cd ${root}; mkdir etc srv; cd etc; ${script}`], 4096);
    assertEquals(made, { status: 0, output: "" });
    const { resources } = configOf({
      fs: ['agent = "ocf:heartbeat:Filesystem"', `params = { directory = "${root}/srv/" }`],
      web: [
        'agent = "systemd:nginx"',
        `compare = ["${root}/etc/", "${root}/absent", "${root}/srv/data"]`,
        `compare_exclude = ${JSON.stringify(exclude).replaceAll("ROOT", root)}`,
      ],
    });
    const { files, fileGaps } = await hashComparedFiles(
      resources,
      await clusterMounts(resources, run),
      new FileScanner(HB),
    );
    const hashes = files[0] &&
      Object.fromEntries(
        [...files[0].hashes].map(([path, hash]) => [path.replace(`${root}/etc/`, ""), hash]),
      );
    return { hashes, gaps: fileGaps.join().replaceAll(root, "") };
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}

const ABC = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

Deno.test("files are compared by content, and special files, loops and excluded files are skipped", async () => {
  const result = await hashed(
    `printf abc >../cert2.pem; ln -s ../cert2.pem cert.pem; printf abc >'a \\ b'
    mkfifo fifo; ln -s /dev/zero zero; ln -s . loop; ln -s self self; ln -s gone dangling
    mkdir local; touch local/a old.bak`,
    ["*.bak", "ROOT/etc/local"],
  );
  assertEquals(result, { hashes: { "cert.pem": ABC, "a \\ b": ABC }, gaps: "" });
});

Deno.test("a large file is compared by content, and read again only after a change", async () => {
  const root = await Deno.realPath(await Deno.makeTempDir());
  const path = `${root}/map`;
  const request = { unit: null, preflight: [], compare: [root], compareExclude: [], mounts: [] };
  const scanner = new FileScanner(HB);
  const scan = async (): Promise<string> => {
    await Deno.writeTextFile(`${root}/small`, crypto.randomUUID());
    const { files, gap } = (await scanner.scan(request)).scan;
    return gap ?? new Map(files?.own.hashes).get(path)!;
  };
  const write = async (letter: string): Promise<void> => {
    await Deno.writeTextFile(path, letter.repeat(5 * 2 ** 20));
    await Deno.utime(path, 0, 0);
  };
  try {
    await write("a");
    const first = await scan();
    assertMatch(first, /^\w{64}$/);
    await write("b");
    assertNotEquals(await scan(), first);

    const { large = [] } = (await scanner.scan(request)).scan;
    const known = new Map(large.map(([state]) => [state, "remembered"]));
    const again = await hashFiles({ paths: [root], exclude: [], mounts: [] }, run, { known });
    assertEquals(again.ok && again.value.hashes.get(path), "remembered");
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("files on a file system of the cluster are skipped, also behind a symbolic link", async () => {
  const links = "ln -s ../srv/data shared; ln -s ../srv/data/a a; printf abc >b";
  const expected = { hashes: { b: ABC }, gaps: "" };
  assertEquals(await hashed(`mkdir ../srv/data; touch ../srv/data/a; ${links}`), expected);
  assertEquals(await hashed(links), expected);
});

Deno.test("certbot's files are compared, except its archive", async () => {
  const root = await Deno.realPath(await Deno.makeTempDir());
  const paths = [`${root}/letsencrypt`];
  const { resources } = configOf({ web: ['agent = "systemd:a"', `compare = ["${paths[0]}"]`] });
  const renewed = async (text: string) => {
    const script = `mkdir -p $0/live $0/archive; echo ${text} | tee $0/live/a $0/archive/a`;
    await run(["sh", "-ec", script, ...paths], 4096);
    return (await hashComparedFiles(
      resources,
      await clusterMounts(resources, run),
      new FileScanner(HB),
    )).files;
  };
  try {
    const [own, other] = [await renewed("1"), await renewed("2")];
    const key = { id: "1", secret: new Uint8Array(32) };
    const [here, there] = [new FileComparison(), new FileComparison()];
    let [ours, theirs, minute]: [readonly FileDigests[], readonly FileDigests[], number] = [
      [],
      [],
      0,
    ];
    const differing = [other].map((peer) => {
      for (const end = minute + 6; minute < end; minute += 1) {
        theirs = there.update(peer, ours, key, at(60 * minute)).files;
        ours = here.update(own, theirs, key, at(60 * minute)).files;
      }
      return findFileDifferences(asNodeName("n1"), ours, [[asNodeName("n2"), theirs]])
        .map(({ path }) => path?.replace(`${paths[0]}/`, ""));
    });
    assertEquals(differing, [["live/a"]]);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("each limit on the compared files is reported", async () => {
  assertEquals(await hashed("mkdir few many; touch few/a; cd many; seq 50001 | xargs touch"), {
    hashes: undefined,
    gaps: "the files of web: there are more than 50000 files and directories; " +
      "the largest directory is /etc/many",
  });
  assertMatch(
    (await hashed("seq 9 | xargs touch; mkdir big; cd big; seq 257 | xargs truncate -s 4M")).gaps,
    /exceed 1024 MiB; the largest directory is .etc.big$/,
  );
  const { hashes, gaps } = await hashed("truncate -s 1T big; truncate -s 5M large");
  assertMatch(`${hashes?.["big"]}, ${hashes?.["large"]}`, /^1099511627776 bytes, \w{64}$/);
  assertEquals(
    gaps,
    "all files of web: the large files exceed 256 MiB, so only the size of /etc/big is compared",
  );
  assertMatch((await hashed("mkdir -p 1/2/3/4/5/6/7/8/9")).gaps, /7\/8 is 8 levels deep/);
  assertMatch((await hashed("touch 'a\nb'")).gaps, /unprintable name/);
  assertMatch((await hashed(`touch "$(printf '\\377')"`)).gaps, /unprintable name/);
});
