/**
 * Finds the SELinux denials that a host logs during the field test.
 *
 * A denial is new if the logs lacked it at the start, so a clock that steps at a boot hides none.
 * An empty search proves nothing by itself, because auditd may be stopped and the kernel log drops
 * records. The audit log must therefore also show a start of nginx, which every run causes.
 */
import type { Outcome } from "./result.ts";

const DENIAL = "avc: +denied|type=(SELINUX_ERR|USER_SELINUX_ERR|1401) ";
const CONTROL = "^(node=[^ ]+ )?type=SERVICE_START .*unit=nginx ";

const READ = `cat /sys/fs/selinux/enforce 2>/dev/null || printf off; echo
log=$(sed -n 's/^log_file *= *//p' /etc/audit/auditd.conf 2>/dev/null || true)
{ cat "\${log:-/var/log/audit/audit.log}"* || true; dmesg || true
  journalctl -q -o cat _TRANSPORT=kernel || true; } 2>/dev/null | grep -aE '${DENIAL}|${CONTROL}' || true`;

const MODES: Readonly<Record<string, string>> = { 1: "enforcing", 0: "permissive", off: "off" };

interface Shell {
  sh(script: string): Promise<string>;
}

export class DenialWatch {
  /** Every mode that the host has had, because a reboot can change it. */
  readonly #modes = new Set<string>();
  readonly #seen = new Set<string>();
  readonly #denials: string[] = [];
  #isAuditLogLive = false;

  private constructor(private readonly host: Shell) {}

  static async start(host: Shell): Promise<DenialWatch> {
    const watch = new DenialWatch(host);
    await watch.#readNewRecords();
    return watch;
  }

  get mode(): string {
    return [...this.#modes].join(", then ");
  }

  get denials(): readonly string[] {
    return this.#denials;
  }

  /** Call it before each reboot too, which erases a volatile journal. */
  async collect(): Promise<void> {
    for (const record of await this.#readNewRecords()) {
      if (new RegExp(DENIAL).test(record)) this.#denials.push(record);
      else this.#isAuditLogLive = true;
    }
  }

  async #readNewRecords(): Promise<readonly string[]> {
    const [mode = "", ...lines] = (await this.host.sh(READ)).split("\n");
    this.#modes.add(MODES[mode] ?? "unknown");
    return lines.filter((line) => {
      // Several logs can hold one record. Its time and serial number identify it.
      const id = /audit\([\d.:]+\)/.exec(line)?.[0] ?? "";
      const key = id + (/avc: .*?tclass=\w+/.exec(line)?.[0] ?? line);
      return line !== "" && !this.#seen.has(key) && this.#seen.add(key);
    });
  }

  verdict(): Outcome {
    if (this.#denials.length > 0) {
      const kinds = [...new Set(this.#denials.map(summarize))];
      return { state: "FAILED", note: [`${this.#denials.length} denied`, ...kinds].join("\n") };
    }
    if (this.mode === "off") return { state: "not tested", note: "SELinux is off" };
    if (!this.#isAuditLogLive) {
      const note = "denials unknown: auditd is not running, or nginx never started";
      return { state: "FAILED", note };
    }
    return this.mode === "enforcing"
      ? { state: "passed", note: "no denial" }
      : { state: "not tested", note: `no denial was logged, but SELinux was ${this.mode}` };
  }
}

/** Drops the fields that differ between repetitions of a denial. */
function summarize(record: string): string {
  const permissions = /denied +(\{.*?\})/.exec(record)?.[1];
  if (permissions === undefined) return record;
  const fields = record.match(/\b(comm|name|path|scontext|tcontext|tclass)=[^\s']+/g) ?? [];
  return [permissions, ...fields.map((field) => field.replace(/=\w+:\w+:(\w+).*/, "=$1"))].join(
    " ",
  );
}
