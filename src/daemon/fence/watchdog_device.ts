/**
 * A watchdog device of the kernel. Once opened, it resets the host unless it is fed. Source:
 * Documentation/watchdog/watchdog-api.rst of the kernel, linux/watchdog.h.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  cInt,
  cString,
  type FfiByteBuffer,
  lastSystemError,
  libc,
  O_CLOEXEC,
  O_WRONLY,
  type SystemError,
} from "../../host/system/libc.ts";

export interface WatchdogDevice {
  /** The driver's name, such as `Software Watchdog`. */
  readonly identity: string;
  /**
   * True if the watchdog keeps running when its file is closed without first writing the magic
   * character `V`. Such a close happens when hb crashes.
   */
  readonly survivesClose: boolean;
  /** True if the device cannot be stopped, even by a magic close. */
  readonly nowayout: boolean;
  /** Sets the timeout, and returns the seconds that the driver actually chose. */
  setTimeout(seconds: number): Result<number, SystemError>;
  /** Returns the current timeout in seconds. */
  timeout(): Result<number, SystemError>;
  /** Feeds the device. Returns null on success. */
  feed(): SystemError | null;
  /** Stops the device, if it can be stopped, and closes it. */
  disarm(): void;
}

/** Opens a watchdog device, which starts its timer. On failure, returns the reason. */
export type WatchdogDeviceOpener = (path: string) => Result<WatchdogDevice, string>;

const O_NONBLOCK = 0o4000;

const WDIOC_GETSUPPORT = 0x80285700n;
const WDIOC_SETTIMEOUT = 0xc0045706n;
const WDIOC_GETTIMEOUT = 0x80045707n;

const WDIOF_MAGICCLOSE = 0x0100;

const FOOD: FfiByteBuffer = new Uint8Array(1);
const MAGIC: FfiByteBuffer = Uint8Array.of("V".charCodeAt(0));

export const openWatchdogDevice: WatchdogDeviceOpener = (path) => {
  // Without O_NONBLOCK, opening a FIFO that was configured by mistake would wait for a reader.
  const fd = libc().open(cString(path), O_WRONLY | O_CLOEXEC | O_NONBLOCK, 0);
  if (fd < 0) return refuse(whyNotOpened(path, lastSystemError()));
  // The buffer for a `struct watchdog_info`.
  const support = new Uint8Array(40);
  if (libc().ioctl(fd, WDIOC_GETSUPPORT, support) === 0) return ok(deviceOf(fd, path, support));
  const refusal = lastSystemError();
  libc().close(fd);
  return refuse(refusal.name === "ENOTTY" ? "not a watchdog device" : refusal.text);
};

function deviceOf(fd: number, path: string, support: FfiByteBuffer): WatchdogDevice {
  const options = new DataView(support.buffer).getUint32(0, true);
  return {
    identity: new TextDecoder().decode(support.subarray(8)).replace(/\0.*$/s, ""),
    survivesClose: (options & WDIOF_MAGICCLOSE) !== 0,
    nowayout: readNowayout(path),
    setTimeout: (seconds) => exchange(fd, WDIOC_SETTIMEOUT, seconds),
    timeout: () => exchange(fd, WDIOC_GETTIMEOUT, 0),
    feed: () => write(fd, FOOD),
    disarm: () => {
      write(fd, MAGIC);
      libc().close(fd);
    },
  };
}

function whyNotOpened(path: string, { name, text }: SystemError): string {
  if (name === "ENXIO") return "not a watchdog device";
  if (name !== "EBUSY") return text;
  return "the device is in use by another program, such as systemd (RuntimeWatchdogSec) or sbd; " +
    `see: fuser -v ${path}`;
}

/** Performs an ioctl(2) that takes an int and returns one. */
function exchange(fd: number, request: bigint, value: number): Result<number, SystemError> {
  const lent = cInt(value);
  const answer = libc().ioctl(fd, request, lent);
  return answer === 0 ? ok(new DataView(lent.buffer).getInt32(0, true)) : refuse(lastSystemError());
}

function write(fd: number, bytes: FfiByteBuffer): SystemError | null {
  for (;;) {
    if (libc().write(fd, bytes, BigInt(bytes.length)) >= 0n) return null;
    const refusal = lastSystemError();
    if (refusal.name !== "EINTR") return refusal;
  }
}

/**
 * Reads the watchdog's `nowayout` flag, which means that it cannot be stopped. No ioctl reports the
 * flag, so it is read from sysfs. There, `/dev/watchdog` has the name `watchdog0`.
 */
function readNowayout(path: string): boolean {
  const name = path.replace(/^.*\//, "").replace(/^watchdog$/, "watchdog0");
  try {
    return Deno.readTextFileSync(`/sys/class/watchdog/${name}/nowayout`).trim() === "1";
  } catch {
    return false;
  }
}
