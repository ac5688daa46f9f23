/**
 * The daemon's log. It writes to standard error, and to a file and syslog if [log] enables them.
 * Each event is one line. A failing destination is reported once on standard error, and is not
 * fatal.
 */
import { configureSync, getLogger, type LogRecord, type Sink } from "@logtape/logtape";
import { escapeUnprintable } from "../../base/mod.ts";
import type { LogConfig, NodeName, WallTime } from "../../model/mod.ts";
import { wallNow } from "../../host/system/clock.ts";
import { type FfiByteBuffer, libc, POLLOUT } from "../../host/system/libc.ts";
import { openLineAppender } from "./line_file.ts";
import { FINAL_FLUSH_WAIT_MS, LineWriter } from "./line_writer.ts";
import { formatLogLine, joinIntoOneLine, type LogLevel, SYSLOG_SEVERITIES } from "./line.ts";
import { sendToSyslog } from "./syslog.ts";

export interface Logger {
  debug(message: string): void;
  info(message: string): void;
  warning(message: string): void;
  error(message: string): void;
  /** Reopens the log file, for use after logrotate has moved it. */
  reopen(): void;
  /** Resolves when no write to the log file is in progress. */
  idle(): Promise<void>;
  /**
   * Closes the logger without blocking. Queued lines are written in the background, or when the
   * process exits.
   */
  close(): void;
}

/** Opens the daemon's logger. Only one may be open at a time, so close the previous one first. */
export function openLogger(config: LogConfig, node: NodeName): Logger {
  const writeLine = consoleWriter(STANDARD_ERROR, node);
  const warn = (text: string) => writeLine(wallNow(), "warning", text);
  const file = config.file === undefined ? null : openLineAppender(config.file, "log", warn);
  const sinks: Record<string, Sink> = { console: toSink(writeLine) };
  if (file !== null) sinks.file = toSink(timestampedWriter(file, node));
  if (config.facility !== undefined) sinks.syslog = toSink(toSyslog(config.facility, warn));
  configureSync({
    reset: true,
    sinks,
    loggers: [
      { category: "hb", sinks: Object.keys(sinks), lowestLevel: config.level },
      { category: ["logtape", "meta"], sinks: ["console"], lowestLevel: "warning" },
    ],
  });
  if (file !== null) openFiles.add(file);
  const logger = getLogger("hb");
  return {
    debug: (message) => logger.debug(message),
    info: (message) => logger.info(message),
    warning: (message) => logger.warning(message),
    error: (message) => logger.error(message),
    reopen: () => file?.reopen(),
    idle: async () => await file?.idle(),
    close: () => void file?.close().then(() => openFiles.delete(file)),
  };
}

/** Writes a line to standard error without blocking, for use while no logger is open. */
export const printError = (text: string): void => STANDARD_ERROR.write(escapeUnprintable(text));

const openFiles = new Set<LineWriter>();

globalThis.addEventListener("unload", () => {
  // Flush standard error last, because errors in flushing the log files are written to it.
  for (const writer of [...openFiles, STANDARD_ERROR]) writer.flushAtExit();
});

type WriteLine = (wall: WallTime, level: LogLevel, text: string) => void;

/**
 * Wraps `writeLine` as a sink for the LogTape library. The sink writes the raw message, because
 * LogTape would interpret braces in it as placeholders.
 */
function toSink(writeLine: WriteLine): Sink {
  return ({ timestamp, level, rawMessage }: LogRecord) => {
    const text = typeof rawMessage === "string" ? rawMessage : rawMessage.join("");
    writeLine(timestamp, level === "trace" ? "debug" : level === "fatal" ? "error" : level, text);
  };
}

const timestampedWriter = (writer: LineWriter, node: NodeName): WriteLine => (wall, level, text) =>
  writer.write(formatLogLine(wall, node, level, text));

/**
 * Returns the function that writes log lines to standard error. For the journal it omits the
 * timestamp and adds a priority prefix such as `<4>` (sd-daemon(3)).
 */
function consoleWriter(console: LineWriter, node: NodeName): WriteLine {
  if (!isJournal()) return timestampedWriter(console, node);
  return (_, level, text) => console.write(`<${SYSLOG_SEVERITIES[level]}>${joinIntoOneLine(text)}`);
}

/**
 * True if standard error goes to the journal. Child processes inherit $JOURNAL_STREAM, so its
 * device and inode are compared with those of standard error.
 */
function isJournal(): boolean {
  try {
    const { dev, ino } = Deno.statSync("/proc/self/fd/2");
    return Deno.env.get("JOURNAL_STREAM") === `${dev}:${ino}`;
  } catch {
    return false;
  }
}

/** A writable pipe accepts this many bytes without blocking (pipe(7)). */
const PIPE_BUF = 4096;

/**
 * The writer for standard error. All loggers share it, so that lines stay in order when the log
 * configuration changes.
 */
const STANDARD_ERROR = new LineWriter({
  open: () =>
    Promise.resolve({ write: (bytes: Uint8Array) => Deno.stderr.write(bytes), close: () => {} }),
  // Uses libc, because Deno's write fails while another write is in progress.
  writeNow: (bytes: Uint8Array) => {
    const pollfd = new Uint8Array(new Int32Array([2, POLLOUT]).buffer);
    for (let at = 0; at < bytes.length; at += PIPE_BUF) {
      // Give up if the reader of standard error has stalled. The process must exit, because systemd
      // is waiting to restart the daemon.
      if (libc().poll(pollfd, 1n, FINAL_FLUSH_WAIT_MS) === 0) return;
      const chunk = bytes.subarray(at, at + PIPE_BUF);
      libc().write(2, chunk as FfiByteBuffer, BigInt(chunk.length));
    }
  },
  onProblem: () => {},
});

function toSyslog(facility: string, warn: (text: string) => void): WriteLine {
  let isLosing = false;
  return (wall, level, text) => {
    const why = sendToSyslog(facility, wall, level, text);
    if (why !== null && !isLosing) {
      warn(`Cannot write to syslog: /dev/log: ${why}; dropping its messages until it is writable`);
    }
    isLosing = why !== null;
  };
}
