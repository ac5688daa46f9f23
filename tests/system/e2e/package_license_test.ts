/** Tests the license information in the RPM and the deb, without installing them. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { runCommand } from "../../../tools/command.ts";
import { inTemporaryDirectory, type PackageOptions } from "../../../tools/package/contents.ts";
import { buildDeb } from "../../../tools/package/deb.ts";
import { buildRpm } from "../../../tools/package/rpm.ts";
import { ROOT } from "../../../tools/suite.ts";

const LICENSES = "MIT";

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
        const options = { executable: "/bin/true", version: "1.0.0", release: 1, gzipLevel: 0 };
        await check(await build({ ...options, directory }), directory);
      }),
  );
}

await packageTest(
  "the RPM names its licenses, and contains LICENSE and NOTICE",
  "rpmbuild",
  buildRpm,
  async (path, directory) => {
    const query = (option: string): Promise<string> =>
      runOrThrow(["rpm", `--dbpath=${directory}/db`, "-qp", option, path]);
    assertEquals(await query("--queryformat=%{LICENSE}"), LICENSES);
    const [marked, dump] = [await query("--licensefiles"), await query("--dump")];
    for (const name of ["LICENSE", "NOTICE"]) {
      const installed = `/usr/share/licenses/hb/${name}`;
      assertStringIncludes(marked, `${installed}\n`);
      const digest = dump.split("\n").find((line) => line.startsWith(installed))?.split(" ")[3];
      assertEquals(digest, (await runOrThrow(["sha256sum", `${ROOT}/${name}`])).split(" ")[0]);
    }
  },
);

await packageTest(
  "the deb names its licenses, and contains LICENSE and NOTICE",
  "dpkg-deb",
  buildDeb,
  async (path, directory) => {
    await runOrThrow(["dpkg-deb", "--extract", path, `${directory}/files`]);
    const docs = `${directory}/files/usr/share/doc/hb`;
    assertStringIncludes(read(`${docs}/copyright`), `License: ${LICENSES}\n`);
    assertStringIncludes(read(`${docs}/copyright`), read(`${ROOT}/LICENSE`));
    assertEquals(read(`${docs}/NOTICE`), read(`${ROOT}/NOTICE`));
  },
);
