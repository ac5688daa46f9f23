/**
 * Avoids repeating a preflight that has passed on the same files. With thousands of sites, each test
 * takes seconds.
 */
import * as v from "valibot";
import { type Infer, testedMarkOf } from "../../model/mod.ts";
import type { CliIo } from "../io.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { DeploymentRecord } from "./record.ts";
import { forEachPath, runDetached } from "./script.ts";
import { runPreflight, type Service } from "./service.ts";

export const TRIAL_SCHEMA = v.object({
  /** Seconds since 1970, by the clock of the tested node. */
  began: v.string(),
  /** Milliseconds. */
  duration: v.number(),
  /** The result of `runPreflight`. */
  doubt: v.nullable(v.string()),
});
/** One run of the preflight. */
export interface Trial extends Infer<typeof TRIAL_SCHEMA> {}

export async function runTrial(
  host: RootShellHost,
  service: Service,
  io: CliIo,
  reloads = false,
): Promise<Trial> {
  const [began, start] = [(await host.run("date +%s.%N")).trim(), io.now()];
  const doubt = await runPreflight(host, service, reloads);
  return { began, duration: io.now() - start, doubt };
}

/** True if the trial has passed, and no deployed file or directory has changed since it began. */
export async function stillHolds(
  host: RootShellHost,
  { began, doubt }: Trial,
  { versions }: DeploymentRecord,
): Promise<boolean> {
  const paths = Object.keys(versions).filter((path) => versions[path]?.entry);
  if (doubt !== null || paths.length === 0) return false;
  const find = sh`sh -c 'exec find "$@" -maxdepth 0 -newerct "$0"' ${`@${began}`}`;
  const { status, stdout } = await runDetached(host, forEachPath(paths, find));
  return status === 0 && stdout === "";
}

/** Lets the daemon take the result, which would otherwise test the new files again. */
export async function markTested(host: RootShellHost, { resource }: Service): Promise<void> {
  await host.run(sh`umask 077; : >${testedMarkOf(resource.id)}`);
}
