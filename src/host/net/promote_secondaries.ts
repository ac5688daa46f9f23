/**
 * The kernel's `promote_secondaries` setting of an interface (ip-sysctl in the kernel's manual).
 */
import { AF_INET, type FfiByteBuffer } from "../system/libc.ts";
import { type NetworkInterface, RTM_GETLINK, SIZE_OF_IFINFOMSG } from "./interface_messages.ts";
import {
  buildNetlinkBody,
  readNetlinkAttributes,
  requestNetlinkObject,
  sendNetlinkChangeWithAck,
} from "./netlink.ts";

const RTM_SETLINK = 19;
const IFLA_AF_SPEC = 26;
const IFLA_INET_CONF = 1;
const IPV4_DEVCONF_PROMOTE_SECONDARIES = 20;

/**
 * Runs `remove` with the interface's `promote_secondaries` setting temporarily enabled. Without
 * that setting, removing a primary address also removes its secondary addresses, with their
 * lifetimes and routes.
 */
export function withPromoteSecondariesSysctl<Value>(
  { index }: NetworkInterface,
  remove: () => Value,
): Value {
  const isChanged = isDisabled(index) && set(index, 1);
  const result = remove();
  if (isChanged) set(index, 0);
  return result;
}

/** True if `promote_secondaries` is off. Returns false if the setting cannot be read. */
function isDisabled(index: number): boolean {
  const link = requestNetlinkObject(RTM_GETLINK, header(index));
  const body = link.ok ? link.value[0]?.body : undefined;
  const families = body && readNetlinkAttributes(body, SIZE_OF_IFINFOMSG).get(IFLA_AF_SPEC);
  const settings = nested(nested(families, AF_INET), IFLA_INET_CONF);
  // The kernel returns an array of 4-byte values. Setting numbers start at 1, so subtract 1 to get
  // the index.
  return settings?.[4 * (IPV4_DEVCONF_PROMOTE_SECONDARIES - 1)] === 0;
}

const nested = (bytes: FfiByteBuffer | undefined, type: number): FfiByteBuffer | undefined =>
  bytes &&
  readNetlinkAttributes(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0).get(type);

function set(index: number, value: 0 | 1): boolean {
  const attribute = [IPV4_DEVCONF_PROMOTE_SECONDARIES, IFLA_INET_CONF, AF_INET].reduce(
    (inner: FfiByteBuffer, type) => buildNetlinkBody(new Uint8Array(), [[type, inner]]),
    Uint8Array.of(value, 0, 0, 0),
  );
  return sendNetlinkChangeWithAck(
    RTM_SETLINK,
    0,
    buildNetlinkBody(header(index), [[IFLA_AF_SPEC, attribute]]),
  )
    .ok;
}

function header(index: number): FfiByteBuffer {
  const bytes = new Uint8Array(SIZE_OF_IFINFOMSG);
  new DataView(bytes.buffer).setInt32(4, index, true);
  return bytes;
}
