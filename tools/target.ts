/** The architectures that hb can be built for. */
import { ARCHITECTURE, type Architecture } from "../src/host/system/architecture.ts";
import { exitWithError } from "./command.ts";

export interface BuildTarget {
  /** The architecture's name in `uname -m` and in RPM. */
  readonly name: Architecture;
  readonly debianName: string;
  /** The value of `deno compile --target`. */
  readonly triple: string;
  /** e_machine in the ELF header. */
  readonly machine: number;
}

const TARGETS: readonly BuildTarget[] = [
  { name: "x86_64", debianName: "amd64", triple: "x86_64-unknown-linux-gnu", machine: 62 },
  { name: "aarch64", debianName: "arm64", triple: "aarch64-unknown-linux-gnu", machine: 183 },
];

/**
 * Returns the build target with the given RPM name, Debian name or target triple, and exits if
 * there is none. The default is this host's architecture.
 */
export const targetNamed = (given: string = ARCHITECTURE): BuildTarget =>
  TARGETS.find(({ name, debianName, triple }) => [name, debianName, triple].includes(given)) ??
    exitWithError(
      `Invalid target: ${given}; expected ${TARGETS.map(({ name }) => name).join(" or ")}`,
    );

/** True if this host can run an executable for the target. */
export const isNative = ({ name }: BuildTarget): boolean =>
  Deno.build.os === "linux" && name === ARCHITECTURE;

/** Returns the file name suffix in dist/: `-ARCHITECTURE` for a cross-build, and otherwise none. */
export const crossBuildSuffixOf = (target: BuildTarget): string =>
  isNative(target) ? "" : `-${target.name}`;

/**
 * Returns the architecture of an executable, or undefined if it is not an ELF file for a supported
 * architecture.
 */
export function targetOfExecutable(executable: string): BuildTarget | undefined {
  using file = Deno.openSync(executable);
  const header = new DataView(new ArrayBuffer(20));
  file.readSync(new Uint8Array(header.buffer));
  if (header.getUint32(0) !== 0x7f454c46) return undefined;
  return TARGETS.find(({ machine }) => machine === header.getUint16(18, true));
}
