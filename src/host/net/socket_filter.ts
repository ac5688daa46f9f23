/**
 * Classic BPF socket filters, which the kernel runs on each packet before it wakes a process
 * (linux/filter.h).
 */
import {
  type FfiByteBuffer,
  lastSystemError,
  libc,
  SO_ATTACH_FILTER,
  SOL_SOCKET,
  type SystemError,
} from "../system/libc.ts";

/** A BPF instruction: the opcode, the jump offsets for true and false, and the operand. */
export type BpfInstruction = readonly [
  code: number,
  ifTrue: number,
  ifFalse: number,
  operand: number,
];

export const BPF_LOAD_BYTE = 0x30;
export const BPF_LOAD_HALFWORD = 0x28;
export const BPF_LOAD_WORD = 0x20;
export const BPF_LOAD_BYTE_INDEXED = 0x50;
export const BPF_LOAD_HALFWORD_INDEXED = 0x48;
export const BPF_LOAD_IPV4_HEADER_LENGTH = 0xb1;
export const BPF_JUMP_IF_EQUAL = 0x15;
const RETURN = 0x06;

/** SKF_NET_OFF, which makes an offset relative to the IP header instead of the socket's payload. */
export const BPF_SKF_NET_OFF = 0x1_0000_0000 - 0x10_0000;

/** The return instructions that accept and drop a packet. */
export const BPF_ACCEPT_PACKET: BpfInstruction = [RETURN, 0, 0, 0xffffffff];
export const BPF_DROP_PACKET: BpfInstruction = [RETURN, 0, 0, 0];

/** Attaches a filter with SO_ATTACH_FILTER (socket(7)). Returns null on success. */
export function attachSocketFilter(
  fd: number,
  instructions: readonly BpfInstruction[],
): SystemError | null {
  const code = new DataView(new ArrayBuffer(8 * instructions.length));
  for (const [at, [operation, ifTrue, ifFalse, operand]] of instructions.entries()) {
    code.setUint16(8 * at, operation, true);
    code.setUint8(8 * at + 2, ifTrue);
    code.setUint8(8 * at + 3, ifFalse);
    code.setUint32(8 * at + 4, operand, true);
  }
  // Build a `struct sock_fprog`.
  const program = new DataView(new ArrayBuffer(16));
  program.setUint16(0, instructions.length, true);
  const pointer = Deno.UnsafePointer.of(new Uint8Array(code.buffer));
  program.setBigUint64(8, BigInt(Deno.UnsafePointer.value(pointer)), true);
  const bytes: FfiByteBuffer = new Uint8Array(program.buffer);
  const answer = libc().setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, bytes, bytes.length);
  return answer === 0 ? null : lastSystemError();
}
