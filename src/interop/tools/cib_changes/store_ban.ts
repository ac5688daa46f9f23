/**
 * Stores and lifts resource bans for cibadmin. The daemon refuses these requests during a DC
 * election, so they are retried.
 */
import {
  type BanScope,
  formatClearBanCommand,
  haveSameBanScope,
  type Millis,
  type ResourceBan,
} from "../../../model/mod.ts";
import type { Options } from "../options.ts";
import { retryUntilTimeout } from "../retry.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
} from "../tool.ts";

export interface BanCompareAndSwapRequest {
  readonly ban: ResourceBan;
  /**
   * The ban that the caller expects to replace. Null means that the caller expects no ban with this
   * ID.
   */
  readonly before: BanScope | null;
  /** The exit status if another request changes the ban first. */
  readonly conflict: number;
}

export async function storeBanForCibadmin(
  { ban, before, conflict }: BanCompareAndSwapRequest,
  options: Options,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const invalid = await call.ask("/control/ban", { ...ban, validateOnly: true });
  if (invalid !== null) return printErrorAndReturnExitStatus(call, ToolExitStatus.error, invalid);
  return await retryUntilTimeout(options, call, async () => {
    const problem = await call.ask("/control/ban", { ...ban, replaces: before });
    if (problem === null) return ToolExitStatus.ok;
    const current = await currentScope(ban, call);
    return current === undefined || haveSameBanScope(current, before) ||
        haveSameBanScope(current, ban)
      ? problem
      : printErrorAndReturnExitStatus(
        call,
        conflict,
        `Another request has created or changed the constraint ${ban.id}`,
      );
  });
}

/**
 * The time limit for removing a ban that DRBD's fence-peer handler created. DRBD requests the
 * removal after checking once that the disks are up to date. If the removal takes longer than this,
 * that check may be stale, so the ban stays.
 */
const LIFT_TIMEOUT: Millis = 5000;

export function removeBanForCibadmin(
  ban: ResourceBan,
  options: Options,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const { resource, id } = ban;
  const clear = (stage?: "announce" | "commit"): Promise<string | null> =>
    call.ask("/control/clear", { resource, id, stage });
  const confirm = async (): Promise<ImitatedToolOutcome | string> =>
    await call.ask("/control/check-quorum", {}) ?? ToolExitStatus.ok;
  let isAnnounced = false;
  let problem: string | null = null;
  return retryUntilTimeout(options, call, async (elapsed) => {
    const current = await currentScope(ban, call);
    if (current === undefined) return "the daemon does not respond";
    // The ban is already gone on this node, perhaps removed by an earlier attempt. Other nodes may
    // still have it, so wait until a quorum confirms the removal.
    if (current === null) return await confirm();
    if (!haveSameBanScope(current, ban) || (isAnnounced && !current.lifting)) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.outdated,
        `Another request has changed the constraint ${id}`,
      );
    }
    if (!ban.promoted || !ban.except) return await clear() ?? ToolExitStatus.ok;
    if (elapsed > LIFT_TIMEOUT) {
      const remedy = `If all replicas are up to date, run: ${formatClearBanCommand(ban)}`;
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.timeout,
        `Timed out: ${problem ?? "the daemon did not respond"}. ${remedy}`,
      );
    }
    problem = isAnnounced ? null : await clear("announce");
    isAnnounced = problem === null;
    problem ??= await clear("commit");
    return problem ?? await confirm();
  });
}

/**
 * Fetches the current state of the ban from the daemon. Returns null if the ban does not exist, and
 * undefined if the daemon does not respond.
 */
async function currentScope(
  { id }: ResourceBan,
  call: ImitatedToolInvocation,
): Promise<BanScope | null | undefined> {
  const status = await call.status();
  return status.ok ? status.value.snapshot.bans?.find((one) => one.id === id) ?? null : undefined;
}
