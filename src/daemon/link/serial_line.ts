/**
 * A serial line in raw mode (termios(3)), without flow control. The modem control lines are
 * ignored.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  cString,
  lastSystemError,
  libc,
  O_CLOEXEC,
  O_NOCTTY,
  O_NONBLOCK,
  O_RDWR,
  POLLIN,
} from "../../host/system/libc.ts";

/** struct termios of glibc. */
const TERMIOS = { size: 60, cflag: 8 } as const;
const CLOCAL = 0o4000;
const CREAD = 0o200;
const CRTSCTS = 0o20000000000;
const TCSANOW = 0;
/**
 * Opens the line exclusively, so that no other program, such as getty, can use it; see
 * ioctl_tty(2).
 */
const TIOCEXCL = 0x540cn;

const CHUNK = 4096;

export class SerialLine {
  #isOpen = true;

  private constructor(private readonly fd: number, private readonly ending: number) {}

  /**
   * Opens and configures the device. `onEnd` is called if it disappears, as when a USB adapter is
   * unplugged.
   */
  static open(
    device: string,
    baud: number,
    onBytes: (bytes: Uint8Array) => void,
    onEnd: () => void,
  ): Result<SerialLine, string> {
    const c = libc();
    const fd = c.open(cString(device), O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC, 0);
    if (fd < 0) return refuse(`cannot open ${device}: ${lastSystemError().text}`);
    const problem = setUp(fd, baud);
    if (problem !== null) {
      c.close(fd);
      return refuse(`cannot set up ${device}: ${problem}`);
    }
    const line = new SerialLine(fd, c.eventfd(0, O_CLOEXEC));
    line.#read(onBytes, onEnd);
    return ok(line);
  }

  /** Returns true if the kernel accepted all bytes. */
  write(bytes: Uint8Array): boolean {
    const lent = Uint8Array.from(bytes);
    return this.#isOpen && libc().write(this.fd, lent, BigInt(lent.length)) === BigInt(lent.length);
  }

  /** Reads the bytes that the kernel has queued, without waiting. */
  queued(): Uint8Array {
    const buffer = new Uint8Array(CHUNK);
    const length = this.#isOpen ? Number(libc().read(this.fd, buffer, BigInt(CHUNK))) : 0;
    return buffer.slice(0, Math.max(0, length));
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    libc().write(this.ending, new Uint8Array(new BigUint64Array([1n]).buffer), 8n);
  }

  async #read(onBytes: (bytes: Uint8Array) => void, onEnd: () => void): Promise<void> {
    const c = libc();
    const waited = new Uint8Array(
      new Int32Array([this.fd, POLLIN, this.ending, POLLIN]).buffer,
    );
    const buffer = new Uint8Array(CHUNK);
    while (this.#isOpen) {
      await c.pollBeside(waited, 2n, -1);
      if (!this.#isOpen) break;
      const length = Number(c.read(this.fd, buffer, BigInt(CHUNK)));
      if (length > 0) onBytes(buffer.slice(0, length));
      else if (length === 0 || lastSystemError().name !== "EAGAIN") {
        this.#isOpen = false;
        onEnd();
      }
    }
    c.close(this.fd);
    c.close(this.ending);
  }
}

/** Sets raw mode and the baud rate. Returns null on success, or the error. */
function setUp(fd: number, baud: number): string | null {
  const c = libc();
  const settings = new Uint8Array(TERMIOS.size);
  if (c.tcgetattr(fd, settings) !== 0) return lastSystemError().text;
  c.cfmakeraw(settings);
  const flags = new DataView(settings.buffer);
  const before = flags.getUint32(TERMIOS.cflag, true);
  flags.setUint32(TERMIOS.cflag, ((before | CLOCAL | CREAD) & ~CRTSCTS) >>> 0, true);
  // Every glibc accepts the rate itself. The kernel's constants give a wrong rate since glibc 2.42.
  if (c.cfsetspeed(settings, baud) !== 0) return `unsupported baud rate ${baud}`;
  if (c.tcsetattr(fd, TCSANOW, settings) !== 0) return lastSystemError().text;
  return c.ioctl(fd, TIOCEXCL, null) === 0 ? null : lastSystemError().text;
}
