/** Reads /proc. A process can end at any moment, so a missing entry is empty. */
import { cString, libc, O_CLOEXEC, O_PATH } from "../../../../host/system/libc.ts";

function orElse<Value>(fallback: Value, read: () => Value): Value {
  try {
    return read();
  } catch {
    return fallback;
  }
}

export const textOf = (path: string): string => orElse("", () => Deno.readTextFileSync(path));

export const linkOf = (path: string): string => orElse("", () => Deno.readLinkSync(path));

export const namesIn = (path: string): readonly string[] =>
  orElse([], () => [...Deno.readDirSync(path)].map(({ name }) => name));

export const allPids = (): readonly number[] => namesIn("/proc").map(Number).filter(Boolean);

export const mountIdIn = (fdinfo: string): number =>
  Number(/^mnt_id:\s*(\d+)/m.exec(textOf(fdinfo))?.[1]);

/** The mount to which a path or a link of /proc leads. `O_PATH` sends no request to its server. */
export function mountIdAt(path: string, proc: string = "/proc"): number {
  const fd = libc().open(cString(path), O_PATH | O_CLOEXEC, 0);
  const id = mountIdIn(`${proc}/self/fdinfo/${fd}`);
  libc().close(fd);
  return id;
}

const AT_FDCWD = -100;
const AT_STATX_DONT_SYNC = 0x4000;
const STATX = { size: 256, deviceAt: 136 } as const;

/** The `MAJOR:MINOR` of a file's device, from the kernel's cache. Null if it is unknown. */
export function deviceOfFile(path: string): string | null {
  const result = new Uint8Array(STATX.size);
  if (libc().statx?.(AT_FDCWD, cString(path), AT_STATX_DONT_SYNC, 0, result) !== 0) return null;
  return new Uint32Array(result.buffer, STATX.deviceAt, 2).join(":");
}
