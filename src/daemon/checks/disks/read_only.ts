/** Notices a file system that the kernel has made read-only, or shut down, after an error. */
import { isWritable, type MountEntry } from "./mount_table.ts";

const NEVER_WRITABLE = /^(iso9660|udf|squashfs|erofs|cramfs)$/;
/** Since Linux 6.15, ext4 keeps `rw`, and adds one of these. */
const ABORTED: readonly string[] = ["emergency_ro", "shutdown"];

/** Returns the fault of a mount that should be writable. A full or frozen disk has none. */
export async function findWriteFault(mount: MountEntry): Promise<string | null> {
  const { path, type, options } = mount;
  if (NEVER_WRITABLE.test(type)) return null;
  if (!isWritable(mount) || options.some((one) => ABORTED.includes(one))) {
    return `the file system on ${path} has become read-only`;
  }
  // XFS shows no option, but fails every call. A mount's root is always in the kernel's cache.
  const isShutDown = type === "xfs" &&
    await Deno.stat(path).then(() => false, (error) => error.code === "EIO");
  return isShutDown ? `the file system on ${path} has shut down` : null;
}
