/** Releases the commits that wait for a lost standby, even if they have filled the server. */
import { describeProgramFailure } from "../../../host/process/program.ts";
import { type NodeName, pgsqlServerOf, repModeFileOf } from "../../../model/mod.ts";
import { type Params, runAs } from "../probe.ts";
import SCRIPT from "./pgsql_release.sh" with { type: "text" };
import { psqlCommandOf, psqlEnvOf } from "./psql.ts";

/** Returns the reason for a failure, or null. The standby's mark must be stored first. */
export async function releaseCommits(params: Params, standby: NodeName): Promise<string | null> {
  const { owner, bin, data } = pgsqlServerOf(params);
  const args = [repModeFileOf(params), `${bin}/pg_ctl`, data, standby, ...psqlCommandOf(params)];
  return describeProgramFailure(await runAs(owner, SCRIPT, args, psqlEnvOf(params)), "timed out");
}
