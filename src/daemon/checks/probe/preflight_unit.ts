/**
 * Lets systemd run the preflight of a service that systemd also starts, as a transient unit.
 *
 * As a child of hb, `nginx -t` would be unconfined under SELinux. It would pass where nginx fails,
 * and create log and PID files with labels that nginx may not write. The unit gets only the
 * service's environment, user and limits: a copy of its RuntimeDirectory= or PIDFile= would be
 * removed from under the running instance.
 */
import { shellCommand, shellProgram } from "../../../base/mod.ts";
import { TRUST_FUNCTIONS } from "../../../files/paths/mod.ts";
import {
  type AgentRef,
  fullSystemdUnitName,
  isSyntaxTest,
  type Millis,
  type UserInfluence,
} from "../../../model/mod.ts";
import CONFINEMENT from "./confinement.sh" with { type: "text" };
import PREFLIGHT from "./preflight.sh" with { type: "text" };
import SYNTAX_TEST from "./syntax_test.sh" with { type: "text" };

export const PREFLIGHT_UNIT_PREFIX = "hb-preflight-";

const SECONDS = 60;
/** The longest time for all attempts of one preflight. */
const timeoutFor = (seconds: number): Millis => (2 * seconds + 5) * 1000;
export const PREFLIGHT_TIMEOUT: Millis = timeoutFor(SECONDS);
export const PREFLIGHT_TIMED_OUT = `timed out after ${SECONDS} s`;
const NOT_RUN = "hb-preflight: systemd refused";

const SCRIPT = shellProgram(TRUST_FUNCTIONS, CONFINEMENT, SYNTAX_TEST, PREFLIGHT);

interface PreflightInvocation {
  readonly command: readonly string[];
  readonly timeout: Millis;
}

export const isStartedBySystemd = (agent: AgentRef, hasSystemd: boolean): boolean =>
  hasSystemd && (agent.class === "systemd" || agent.class === "lsb");

/** For confinement.sh. A control character would begin another line. */
const formatInfluence = ({ includes, outputs, keyConfigs, ...paths }: UserInfluence): string =>
  [
    ...includes,
    ...outputs.map(({ path, boundary }) => ({ output: path, outputBoundary: boundary })),
    ...keyConfigs.map((keyConfig) => ({ keyConfig })),
    paths,
  ].flatMap((one) => Object.entries<string | null>(one))
    .flatMap(([kind, path]) => path === null ? [] : `${kind} ${path.replace(/\p{Cc}/gu, "?")}`)
    .join("\n");

/**
 * A service that an OCF agent starts is a child of hb, so its preflight is one too, unless it must
 * be confined.
 * @param influence null omits the confinement of a syntax test, before an administrator's reload.
 * @param seconds the time for one attempt.
 */
export function preflightInvocation(
  agent: AgentRef,
  command: readonly string[],
  influence: UserInfluence | null,
  hasSystemd: boolean,
  seconds: number = SECONDS,
): PreflightInvocation {
  const kind = !isSyntaxTest(command) ? "other" : influence === null ? "reload" : "syntax";
  const unit = isStartedBySystemd(agent, hasSystemd) ? fullSystemdUnitName(agent.type) : "";
  if (unit === "" && kind !== "syntax") return { command, timeout: seconds * 1000 };
  const paths = influence === null ? "" : formatInfluence(influence);
  return {
    command: ["sh", "-c", SCRIPT, unit, kind, `${seconds}`, paths, ...command],
    timeout: timeoutFor(seconds),
  };
}

/** The same invocation as shell code, for a command that reaches the node by SSH. */
export function preflightShellCode(
  agent: AgentRef,
  preflight: readonly string[],
  influence: UserInfluence | null,
  seconds?: number,
): string {
  const { command, timeout } = preflightInvocation(agent, preflight, influence, true, seconds);
  return `timeout -v -k 1 ${timeout / 1000} ${shellCommand(command)}`;
}

/** Returns the reason why a syntax test was skipped or incomplete, or null. */
export const whyNoPreflightResult = (output: string): string | null =>
  /hb-preflight: no result: (.*)/.exec(output)?.[1] ?? null;

/** True if the output shows that the command itself never ran. */
export const wasPreflightRefused = (output: string): boolean => output.includes(NOT_RUN);

/** True if the transient unit, or `timeout` in the shell code, ended the command. */
export const hasPreflightTimedOut = (output: string): boolean =>
  /hb-preflight: timed out|(^|: )timeout: .*\bTERM\b/m.test(output);

/**
 * Extracts the IP addresses from a "Cannot assign requested address" error. `nginx -t` binds its
 * listen addresses, so it fails with this error if one of them is not on this host.
 */
export const unassignedAddresses = (detail: string): readonly string[] =>
  /Cannot assign requested address/i.test(detail)
    ? detail.match(/\d+(\.\d+){3}|(?<=\[)[\da-f:]+(?=\])/g) ?? []
    : [];
