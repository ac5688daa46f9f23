/** The definitions that differ between x86_64 and aarch64. All others that hb uses are the same. */

interface Definitions {
  /** Source: asm/fcntl.h. */
  readonly O_DIRECTORY: number;
  /** struct epoll_event, which is packed only on x86_64. Source: linux/eventpoll.h. */
  readonly EPOLL_EVENT: { readonly size: number; readonly dataOffset: number };
}

/** A processor architecture, named as by `uname -m`. */
export type Architecture = typeof Deno.build.arch;

export const ARCHITECTURE: Architecture = Deno.build.arch;

const DEFINITIONS: Readonly<Record<Architecture, Definitions>> = {
  x86_64: { O_DIRECTORY: 0o200000, EPOLL_EVENT: { size: 12, dataOffset: 4 } },
  aarch64: { O_DIRECTORY: 0o40000, EPOLL_EVENT: { size: 16, dataOffset: 8 } },
};

export const { O_DIRECTORY, EPOLL_EVENT }: Definitions = DEFINITIONS[ARCHITECTURE];
