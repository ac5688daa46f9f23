/**
 * `deno task vms [FILE…] [--filter=TEXT]`: tests the built executable on emulated virtual machines.
 */
import { prepareImage } from "../tests/system/vms/lab/image.ts";
import { exitWithError, runCommand } from "./command.ts";
import { printSummaryAndExit, requireBinary, runSuite } from "./suite.ts";

/** Debian packages for the host: the emulator, the image builder, and the scenarios' clients. */
const PACKAGES: readonly string[] = (
  "qemu-system-x86 qemu-utils mmdebstrap e2fsprogs socat openssh-client iproute2 openipmi " +
  "curl openssl etcd-server mariadb-client postgresql-client"
).split(" ");

async function installPackages(): Promise<void> {
  const { code, output } = await runCommand([
    "dpkg-query",
    "-Wf",
    "${db:Status-Status} ",
    ...PACKAGES,
  ]);
  if (code === 127) exitWithError("The virtual machine tests need a Debian host");
  if (output === "installed ".repeat(PACKAGES.length)) return;
  // RUNLEVEL keeps the packages from starting their services.
  const env = { DEBIAN_FRONTEND: "noninteractive", RUNLEVEL: "1" };
  for (const step of [["update"], ["install", "-y", "--no-install-recommends", ...PACKAGES]]) {
    const result = await runCommand(["apt-get", "-qq", ...step], { env });
    if (result.code !== 0) exitWithError(`Cannot install the packages: ${result.output}`);
  }
}

if (Deno.uid() !== 0) exitWithError("The virtual machine tests need root");
await installPackages();
await requireBinary();
await prepareImage();
const hasFiles = Deno.args.some((argument) => argument.startsWith("tests/"));
printSummaryAndExit([
  await runSuite("vms", [...Deno.args, ...hasFiles ? [] : ["tests/system/vms"]]),
]);
