/** FFI bindings for the libc functions that Deno does not provide, and their errors. */

import { getOwnProperty } from "../../base/mod.ts";

/** A byte buffer that can be passed to libc. */
export type FfiByteBuffer = Uint8Array<ArrayBuffer>;

/** The errno of a failed call. */
export interface SystemError {
  readonly name: ErrnoName;
  /** A message such as `No such device (ENODEV)`. */
  readonly text: string;
}

export const AF_UNIX = 1;
export const AF_INET = 2;
export const AF_INET6 = 10;
export const AF_NETLINK = 16;
export const AF_PACKET = 17;

export const SOCK_DGRAM = 2;
export const SOCK_RAW = 3;
export const SOCK_CLOEXEC = 0o2000000;

export const IPPROTO_IP = 0;
export const IPPROTO_IPV6 = 41;
export const SOL_SOCKET = 1;
export const SO_TYPE = 3;
export const SO_RCVBUF = 8;
export const SO_PRIORITY = 12;
export const SO_PEERCRED = 17;
export const SO_RCVTIMEO = 20;
export const SO_BINDTODEVICE = 25;
export const SO_ATTACH_FILTER = 26;
export const SO_ACCEPTCONN = 30;
export const SO_RCVBUFFORCE = 33;
export const SO_MEMINFO = 55;
export const SO_COOKIE = 57;

/** Flags of open(2) and memfd_create(2). */
export const O_WRONLY = 1;
export const O_RDWR = 2;
export const O_EXCL = 0o200;
export const O_NOCTTY = 0o400;
export const O_NONBLOCK = 0o4000;
export const O_CLOEXEC = 0o2000000;
export const O_PATH = 0o10000000;
export const MFD_CLOEXEC = 1;

export const MSG_DONTWAIT = 0x40;
export const MSG_CONFIRM = 0x800;
export const MSG_NOSIGNAL = 0x4000;

export const POLLIN = 1;
export const POLLOUT = 4;

/** The size of glibc's struct sigaction. It begins with the handler, and zero is the default. */
export const SIZE_OF_SIGACTION = 152;

const NAMES = {
  1: "EPERM",
  2: "ENOENT",
  3: "ESRCH",
  4: "EINTR",
  6: "ENXIO",
  11: "EAGAIN",
  12: "ENOMEM",
  13: "EACCES",
  16: "EBUSY",
  17: "EEXIST",
  19: "ENODEV",
  22: "EINVAL",
  23: "ENFILE",
  24: "EMFILE",
  25: "ENOTTY",
  90: "EMSGSIZE",
  95: "EOPNOTSUPP",
  97: "EAFNOSUPPORT",
  98: "EADDRINUSE",
  99: "EADDRNOTAVAIL",
  100: "ENETDOWN",
  101: "ENETUNREACH",
  105: "ENOBUFS",
  111: "ECONNREFUSED",
  113: "EHOSTUNREACH",
  114: "EALREADY",
  115: "EINPROGRESS",
} as const;

/** The symbolic name of an errno, or text such as `errno 93` if the table above lacks it. */
export type ErrnoName = typeof NAMES[keyof typeof NAMES] | `errno ${number}`;

/** True if the error means that the host is out of descriptors, processes or memory. */
export const isOutOfOsResourcesErrno = (name: string): boolean => SCARCITY.has(name);

const SCARCITY: ReadonlySet<string> = new Set(["EAGAIN", "ENOMEM", "ENFILE", "EMFILE"]);

const open = () =>
  Deno.dlopen(
    "libc.so.6",
    {
      socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
      bind: { parameters: ["i32", "buffer", "u32"], result: "i32" },
      connect: { parameters: ["i32", "buffer", "u32"], result: "i32" },
      close: { parameters: ["i32"], result: "i32" },
      /** close(2) on another thread, for descriptors that are slow to close. */
      closeBeside: { name: "close", parameters: ["i32"], result: "i32", nonblocking: true },
      open: { parameters: ["buffer", "i32", "u32"], result: "i32" },
      /** Calls open(2) on a worker thread. The caller cannot read errno after a failure. */
      openBeside: {
        name: "open",
        parameters: ["buffer", "i32", "u32"],
        result: "i32",
        nonblocking: true,
      },
      setgroups: { parameters: ["usize", "pointer"], result: "i32" },
      setgid: { parameters: ["u32"], result: "i32" },
      setuid: { parameters: ["u32"], result: "i32" },
      access: { parameters: ["buffer", "i32"], result: "i32" },
      ioctl: { parameters: ["i32", "u64", "buffer"], result: "i32" },
      fcntl: { parameters: ["i32", "i32", "i32"], result: "i32" },
      memfd_create: { parameters: ["buffer", "u32"], result: "i32" },
      sendto: {
        parameters: ["i32", "buffer", "usize", "i32", "buffer", "u32"],
        result: "isize",
      },
      recv: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize" },
      getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
      getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
      shutdown: { parameters: ["i32", "i32"], result: "i32" },
      setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
      inet_pton: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
      inet_ntop: { parameters: ["i32", "buffer", "buffer", "u32"], result: "pointer" },
      if_nametoindex: { parameters: ["buffer"], result: "u32" },
      eventfd: { parameters: ["u32", "i32"], result: "i32" },
      pipe2: { parameters: ["buffer", "i32"], result: "i32" },
      write: { parameters: ["i32", "buffer", "usize"], result: "isize" },
      read: { parameters: ["i32", "buffer", "usize"], result: "isize" },
      readBeside: {
        name: "read",
        parameters: ["i32", "buffer", "usize"],
        result: "isize",
        nonblocking: true,
      },
      tcgetattr: { parameters: ["i32", "buffer"], result: "i32" },
      tcsetattr: { parameters: ["i32", "i32", "buffer"], result: "i32" },
      cfmakeraw: { parameters: ["buffer"], result: "void" },
      cfsetspeed: { parameters: ["buffer", "u32"], result: "i32" },
      /** Calls poll(2) on a worker thread. The caller cannot read errno after a failure. */
      pollBeside: {
        name: "poll",
        parameters: ["buffer", "u64", "i32"],
        result: "i32",
        nonblocking: true,
      },
      poll: { parameters: ["buffer", "u64", "i32"], result: "i32" },
      sigaction: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
      epoll_create1: { parameters: ["i32"], result: "i32" },
      epoll_ctl: { parameters: ["i32", "i32", "i32", "buffer"], result: "i32" },
      epollWaitBeside: {
        name: "epoll_wait",
        parameters: ["i32", "buffer", "i32", "i32"],
        result: "i32",
        nonblocking: true,
      },
      /** For system calls that older C libraries do not wrap. */
      syscall: { parameters: ["i64", "i32", "u32"], result: "i64" },
      clock_gettime: { parameters: ["i32", "buffer"], result: "i32" },
      sched_setscheduler: { parameters: ["i32", "i32", "buffer"], result: "i32" },
      /** Only `own_process.ts` may call this. */
      execve: { parameters: ["buffer", "buffer", "buffer"], result: "i32" },
      posix_spawn: {
        parameters: ["buffer", "buffer", "buffer", "buffer", "buffer", "buffer"],
        result: "i32",
      },
      posix_spawnattr_init: { parameters: ["buffer"], result: "i32" },
      posix_spawnattr_setflags: { parameters: ["buffer", "i16"], result: "i32" },
      posix_spawnattr_setsigmask: { parameters: ["buffer", "buffer"], result: "i32" },
      posix_spawnattr_setsigdefault: { parameters: ["buffer", "buffer"], result: "i32" },
      posix_spawn_file_actions_init: { parameters: ["buffer"], result: "i32" },
      posix_spawn_file_actions_addopen: {
        parameters: ["buffer", "i32", "buffer", "i32", "u32"],
        result: "i32",
      },
      posix_spawn_file_actions_adddup2: { parameters: ["buffer", "i32", "i32"], result: "i32" },
      posix_spawn_file_actions_destroy: { parameters: ["buffer"], result: "i32" },
      waitpid: { parameters: ["i32", "buffer", "i32"], result: "i32" },
      mmap: { parameters: ["u64", "usize", "i32", "i32", "i32", "i64"], result: "u64" },
      madvise: { parameters: ["u64", "usize", "i32"], result: "i32" },
      munlock: { parameters: ["u64", "usize"], result: "i32" },
      mlock2: { parameters: ["u64", "usize", "u32"], result: "i32" },
      /** Only the self-fencing code in `panic.ts` may call this. */
      reboot: { parameters: ["i32"], result: "i32" },
      flock: { parameters: ["i32", "i32"], result: "i32" },
      lgetxattr: { parameters: ["buffer", "buffer", "buffer", "usize"], result: "isize" },
      statx: {
        parameters: ["i32", "buffer", "i32", "u32", "buffer"],
        result: "i32",
        optional: true,
      },
      unshare: { parameters: ["i32"], result: "i32" },
      setns: { parameters: ["i32", "i32"], result: "i32" },
      fchdir: { parameters: ["i32"], result: "i32" },
      mount: { parameters: ["buffer", "buffer", "buffer", "u64", "buffer"], result: "i32" },
      umount2: { parameters: ["buffer", "i32"], result: "i32" },
      fnmatch: { parameters: ["buffer", "buffer", "i32"], result: "i32" },
      strerror: { parameters: ["i32"], result: "pointer" },
      __errno_location: { parameters: [], result: "pointer" },
    } as const,
  ).symbols;

let opened: ReturnType<typeof open> | undefined;

/** Opens libc at the first use, because many commands do not need it. */
export function libc(): ReturnType<typeof open> {
  return opened ??= open();
}

/**
 * Returns the error of the last failed call. Call it immediately, because the next call may
 * overwrite errno.
 */
export function lastSystemError(): SystemError {
  const location = libc().__errno_location();
  return systemErrorFromErrno(
    location === null ? 0 : new Deno.UnsafePointerView(location).getInt32(),
  );
}

/** Describes an errno from another source, such as a netlink response. */
export function systemErrorFromErrno(errno: number): SystemError {
  const name = getOwnProperty<ErrnoName>(NAMES, String(errno)) ?? `errno ${errno}`;
  const words = libc().strerror(errno);
  const text = words === null ? "error" : new Deno.UnsafePointerView(words).getCString();
  return { name, text: `${text} (${name})` };
}

/** Encodes text as a NUL-terminated C string. */
export const cString = (text: string): FfiByteBuffer =>
  new Uint8Array(new TextEncoder().encode(`${text}\0`));

/** Encodes a number as a C int. */
export const cInt = (value: number): FfiByteBuffer =>
  new Uint8Array(new Int32Array([value]).buffer);

/**
 * Builds a null-terminated array of C strings, as execve(2) needs. The pointers and strings share
 * one buffer outside V8's heap, so they never move.
 */
export function cStringArray(texts: readonly string[]): FfiByteBuffer {
  const strings = new TextEncoder().encode(texts.map((text) => `${text}\0`).join(""));
  const start = (texts.length + 1) * 8;
  const memory = new ArrayBuffer(start + strings.length);
  const bytes = new Uint8Array(memory);
  bytes.set(strings, start);
  const pointers = new BigUint64Array(memory, 0, texts.length + 1);
  let at = Deno.UnsafePointer.value(Deno.UnsafePointer.of(bytes)) + BigInt(start);
  texts.forEach((text, index) => {
    pointers[index] = at;
    at += BigInt(new TextEncoder().encode(text).length + 1);
  });
  return bytes;
}
