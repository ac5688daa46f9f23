/**
 * An *unfinished* test is one that hb has tried, and that ended in an error or a timeout. It is a
 * warning. A test that cannot run on a standby, or that skips a part by design, is only a notice,
 * because an administrator could not end the warning. The nodes report both kinds as text.
 */
import { NO_PREFLIGHT_RESULT } from "../../../model/mod.ts";

const UNFINISHED_VERIFICATION = new RegExp(`^(${
  [
    `${NO_PREFLIGHT_RESULT}\\S+ timed out`,
    "preflight \\S+ did not run",
    "a file system does not respond",
    "systemctl show failed",
    "cannot look up the ",
    "the network interfaces cannot be listed",
    "its disks are unknown",
    "an internal error occurred",
  ].join("|")
})`);

export const isUnfinishedVerification = (reason: string): boolean =>
  UNFINISHED_VERIFICATION.test(reason);

/** Such a gap names a whole subject, as in "the firewall". The others name a part of one. */
export const isUnfinishedComparison = (gap: string): boolean =>
  /^(the (?!files of more than)|ports and )/.test(gap);
