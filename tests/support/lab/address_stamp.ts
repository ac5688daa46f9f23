/**
 * Reads the kernel's creation time of an IPv4 address. Polling misses an address that is removed and
 * quickly added again, but this stamp changes. `ip` does not print it, so this file uses rtnetlink.
 */
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import type { LinuxNamespaceSet } from "../../../src/cli/demo/lab/namespace.ts";
import { scriptCommand } from "./script_command.ts";

const [AF_INET, AF_NETLINK, SOCK_RAW, NETLINK_ROUTE] = [2, 16, 3, 0];
const [NLMSG_DONE, RTM_NEWADDR, RTM_GETADDR, DUMP_REQUEST] = [3, 20, 22, 0x301];
const [IFA_LOCAL, IFA_CACHEINFO] = [2, 6];
/** The size of nlmsghdr and ifaddrmsg. */
const HEADERS = 24;

/** Returns the stamp in hundredths of a second, or null if the host lacks the address. */
export async function addressStamp(
  space: LinuxNamespaceSet,
  address: string,
): Promise<number | null> {
  return JSON.parse(await runOrThrow(space.enter(scriptCommand(import.meta.url))))[address] ?? null;
}

function* addressMessages(): Generator<DataView> {
  const { socket, write, read } = Deno.dlopen("libc.so.6", {
    socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
    write: { parameters: ["i32", "buffer", "usize"], result: "isize" },
    read: { parameters: ["i32", "buffer", "usize"], result: "isize" },
  }).symbols;
  const fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE);
  const request = Uint32Array.of(HEADERS, DUMP_REQUEST << 16 | RTM_GETADDR, 0, 0, AF_INET, 0);
  if (write(fd, request, BigInt(HEADERS)) < 0) throw new Error("Cannot write to rtnetlink");
  const reply = new Uint8Array(32_768);
  while (true) {
    const size = read(fd, reply, BigInt(reply.length));
    if (size <= 0) throw new Error("Cannot read from rtnetlink");
    for (let at = 0; at < size;) {
      const message = new DataView(reply.buffer, at);
      const type = message.getUint16(4, true);
      if (type === NLMSG_DONE) return;
      if (type !== RTM_NEWADDR) throw new Error(`Unexpected rtnetlink message ${type}`);
      yield message;
      at += message.getUint32(0, true);
    }
  }
}

function parseAddress(message: DataView): readonly [address: string, stamp: number | null] {
  let address = "";
  let stamp: number | null = null;
  for (let at = HEADERS; at < message.getUint32(0, true);) {
    const type = message.getUint16(at + 2, true);
    if (type === IFA_LOCAL) address = [4, 5, 6, 7].map((n) => message.getUint8(at + n)).join(".");
    if (type === IFA_CACHEINFO) stamp = message.getUint32(at + 12, true);
    at += (message.getUint16(at, true) + 3) & ~3;
  }
  return [address, stamp];
}

if (import.meta.main) {
  console.log(JSON.stringify(Object.fromEntries(addressMessages().map(parseAddress))));
}
