/**
 * Simulates a null-modem cable with two pseudo-terminals (pty(7)), limited to the speed of a real
 * serial line.
 */
import {
  cString,
  libc,
  O_CLOEXEC,
  O_NOCTTY,
  O_NONBLOCK,
  O_RDWR,
} from "../../../src/host/system/libc.ts";

/** Request codes from ioctl_tty(2). */
const TIOCGPTN = 0x80045430n;
const TIOCSPTLCK = 0x40045431n;
const TCGETS2 = 0x802c542an;

/** The size of `struct termios2`, and the offset of its `c_ospeed`. */
const TERMIOS2 = { size: 44, outputSpeed: 40 } as const;

const TICK_MS = 5;

export class NullModem {
  /** The device paths of both ends, for example `/dev/pts/3`. */
  readonly devices: readonly [string, string];
  readonly #masters: readonly [number, number];
  readonly #timer: ReturnType<typeof setInterval>;
  isCut = false;

  constructor(baud: number) {
    const ends = [openTerminal(), openTerminal()] as const;
    this.devices = [ends[0].device, ends[1].device];
    this.#masters = [ends[0].master, ends[1].master];
    let carried = performance.now();
    this.#timer = setInterval(() => {
      // Compute the byte count from the elapsed time, so that a late timer on a busy machine does
      // not reduce the throughput.
      const bytes = Math.floor((performance.now() - carried) * baud / 10 / 1000);
      if (bytes === 0) return;
      carried += bytes * 10 * 1000 / baud;
      const [one, other] = this.#masters;
      this.#carry(one, other, bytes);
      this.#carry(other, one, bytes);
    }, TICK_MS);
  }

  /** Injects line noise at both ends. */
  disturb(noise: Uint8Array<ArrayBuffer>): void {
    for (const master of this.#masters) libc().write(master, noise, BigInt(noise.length));
  }

  /**
   * Returns the baud rate that the kernel reports for each end. It queries the masters, because only
   * root can open a device that hb holds exclusively.
   */
  baudRates(): readonly number[] {
    return this.#masters.map((master) => {
      const settings = new Uint8Array(TERMIOS2.size);
      if (libc().ioctl(master, TCGETS2, settings) !== 0) throw new Error("TCGETS2 failed");
      return new DataView(settings.buffer).getUint32(TERMIOS2.outputSpeed, true);
    });
  }

  close(): void {
    clearInterval(this.#timer);
    for (const master of this.#masters) libc().close(master);
  }

  #carry(from: number, to: number, maxBytes: number): void {
    const buffer = new Uint8Array(maxBytes);
    const length = libc().read(from, buffer, BigInt(maxBytes));
    if (length > 0n && !this.isCut) libc().write(to, buffer, length);
  }
}

function openTerminal(): { readonly master: number; readonly device: string } {
  const c = libc();
  const master = c.open(cString("/dev/ptmx"), O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC, 0);
  const number = new Uint8Array(4);
  if (master < 0 || c.ioctl(master, TIOCSPTLCK, new Uint8Array(4)) !== 0) {
    throw new Error("there is no pseudo-terminal left");
  }
  c.ioctl(master, TIOCGPTN, number);
  return { master, device: `/dev/pts/${new DataView(number.buffer).getUint32(0, true)}` };
}
