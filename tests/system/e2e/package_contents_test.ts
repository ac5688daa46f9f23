/** Tests the files, fields and scripts of the RPM and the deb, without installing them. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";
import { runCommand } from "../../../tools/command.ts";
import { licensesPathOf } from "../../../tools/licenses/notices.ts";
import { inTemporaryDirectory, type PackageOptions } from "../../../tools/package/contents.ts";
import { buildDeb } from "../../../tools/package/deb.ts";
import { buildRpm } from "../../../tools/package/rpm.ts";
import { mapsPathOf, readMaps } from "../../../tools/source_maps.ts";
import { ROOT } from "../../../tools/checkout.ts";

const HB = `${ROOT}/dist/hb`;
const LICENSES =
  /^MIT AND Apache-2\.0 AND .*BSD-3-Clause AND .*ISC AND LGPL-2\.1-or-later AND .*MPL-2\.0/;
const OPTIONS = { version: "1.0.0", release: 1, sourceDate: 1_790_000_000, gzipLevel: 0 };
const NAMES = {
  maintainer: "Ops <ops@example.org>",
  vendor: "100%{name}",
  url: "https://example.org/a%20b",
};

const read = (path: string): string => Deno.readTextFileSync(path);

async function packageTest(
  name: string,
  tool: string,
  build: (options: PackageOptions) => Promise<string>,
  check: (path: string, directory: string) => Promise<void>,
): Promise<void> {
  const ignore = (await runCommand([tool, "--version"])).code !== 0;
  Deno.test(
    ignore ? `${name} (there is no ${tool})` : name,
    { ignore },
    () =>
      inTemporaryDirectory(async (directory) => {
        // Any executable will do, and a small one is packaged quickly.
        const executable = `${directory}/hb`;
        await Deno.symlink("/bin/true", executable);
        for (const pathOf of [licensesPathOf, mapsPathOf]) {
          await Deno.symlink(pathOf(HB), pathOf(executable));
        }
        const options = { executable, directory, ...OPTIONS, ...NAMES };
        const path = await build(options);
        await check(path, directory);
        const first = await runOrThrow(["sha256sum", path]);
        // Both formats store whole seconds.
        await sleepMillis(1000);
        assertEquals(await runOrThrow(["sha256sum", await build(options)]), first);
      }),
  );
}

function assertCallsEachFunction(script: string): void {
  const code = script.replaceAll(/#.*/g, "");
  for (const name of read(`${ROOT}/tools/package/scripts.sh`).match(/^\w+(?=\(\))/gm)!) {
    const isCalled = new RegExp(`\\b${name}\\b(?!\\(\\))`).test(code);
    assertEquals(code.includes(`${name}() {`), isCalled, name);
  }
}

Deno.test("the build lists the license of each bundled library, and of no other", () => {
  const text = read(licensesPathOf(HB));
  const listed = [...text.matchAll(/^npm package (\S+) /gm)].map(([, name]) => name);
  // xmlchars is a dependency of saxes, and saxes contains no license file.
  for (const name of ["@noble/hashes", "deno-std", "hono", "saxes", "xmlchars"]) {
    assert(listed.includes(name), name);
  }
  for (const name of ["ajv", "fast-check"]) assert(!listed.includes(name), name);
  for (
    const holder of ["Yusuke Wada", "Isaac Z. Schlueter", "the Deno authors", "the V8 project"]
  ) {
    assertMatch(text, new RegExp(`Copyright .*${holder}`));
  }
  const sources = Object.values(readMaps(mapsPathOf(HB)).maps).flatMap(({ sources }) => sources);
  assertEquals(
    sources.filter((path) => !/^(npm:|src\/|config\/|\.cache\/|main\.ts$)/.test(path)),
    [],
  );
});

await packageTest(
  "the RPM is reproducible, and has its licenses, documents, dependencies and directories",
  "rpmbuild",
  buildRpm,
  async (path, directory) => {
    const query = (option: string): Promise<string> =>
      runOrThrow(["rpm", `--dbpath=${directory}/db`, "-qp", option, path]);
    assertMatch(await query("--queryformat=%{LICENSE}"), LICENSES);
    assertEquals(
      await query("--queryformat=%{PACKAGER} %{VENDOR} %{URL}"),
      Object.values(NAMES).join(" "),
    );
    const [marked, dump] = [await query("--licensefiles"), await query("--dump")];
    for (
      const [name, original] of [
        ["LICENSE", `${ROOT}/LICENSE`],
        ["NOTICE", `${ROOT}/NOTICE`],
        ["THIRD-PARTY-LICENSES", licensesPathOf(HB)],
      ] as const
    ) {
      const installed = `/usr/share/licenses/hb/${name}`;
      assertStringIncludes(marked, `${installed}\n`);
      const digest = dump.split("\n").find((line) => line.startsWith(installed))?.split(" ")[3];
      assertEquals(digest, (await runOrThrow(["sha256sum", original])).split(" ")[0]);
    }
    const files = await query("--queryformat=[%{FILEMODES:perms} %{FILENAMES}\n]");
    // A package that owned files below these directories would delete them at its removal.
    assertEquals(files.match(/^.* \/(etc\/hb|var|usr\/sbin).*/gm), [
      "drwxr-xr-x /etc/hb",
      "drwxr-x--- /var/lib/hb",
    ]);
    for (
      const name of [
        "doc/hb/CHANGELOG.md",
        "doc/hb/examples/ansible",
        "doc/hb/examples/nfs.toml",
        "hb",
        "hb/cluster.schema.json",
        "hb/hb.maps.json.gz",
      ]
    ) {
      assertStringIncludes(files, ` /usr/share/${name}\n`);
    }
    assertMatch(
      await query("--queryformat=[%{REQUIREFLAGS:deptype} %{REQUIRENAME}\n]"),
      /^manual findutils$/m,
    );
    assertMatch(await query("--recommends"), /^nftables$/m);
    assertMatch(
      await query("--changelog"),
      /^\* .* - 1\.0\.0-1\n- [^]*^\* Thu Dec 24 2026 Ops .* - 0\.1\.0-1\n- The first/m,
    );
    for (const tag of ["PREIN", "POSTIN", "PREUN", "POSTUN", "TRIGGERSCRIPTS"]) {
      const script = await query(`--queryformat=%{${tag}}`);
      assertCallsEachFunction(script);
      assertNotMatch(script, /\brm /);
    }
  },
);

await packageTest(
  "the deb is reproducible, and has its licenses, documents, dependencies and directories",
  "dpkg-deb",
  buildDeb,
  async (path, directory) => {
    const root = `${directory}/files`;
    await runOrThrow(["dpkg-deb", "--raw-extract", path, root]);
    const docs = `${root}/usr/share/doc/hb`;
    assertMatch(read(`${docs}/copyright`).replace("License: ", ""), LICENSES);
    assertStringIncludes(read(`${docs}/copyright`), read(`${ROOT}/LICENSE`));
    assertEquals(read(`${docs}/NOTICE`), read(`${ROOT}/NOTICE`));
    assertEquals(read(`${docs}/THIRD-PARTY-LICENSES`), read(licensesPathOf(HB)));
    assertEquals(read(`${docs}/examples/nfs.toml`), read(`${ROOT}/config/nfs.toml`));
    assertEquals(
      read(`${root}/usr/share/hb/cluster.schema.json`),
      await runOrThrow([HB, "config", "schema"]),
    );
    assertMatch(await runOrThrow(["zcat", `${docs}/changelog.Debian.gz`]), /^hb \(1\.0\.0-1\) /);
    assertMatch(
      await runOrThrow(["dpkg-deb", "--contents", path]),
      /^drwxr-x--- root\/root .* \.\/var\/lib\/hb\/$/m,
    );
    assertMatch(read(`${root}/DEBIAN/control`), /^Maintainer: Ops <[^]*^Recommends: nftables,/m);
    for (const name of ["preinst", "postinst", "prerm", "postrm"]) {
      const script = read(`${root}/DEBIAN/${name}`);
      assertCallsEachFunction(script);
      assertEquals(/\brm /.test(script), name === "postrm");
    }
  },
);
