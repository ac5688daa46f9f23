/** Connects to the local server as `ocf:heartbeat:pgsql` does. */
import { pgsqlServerOf } from "../../../model/mod.ts";
import type { Params } from "../probe.ts";

export function psqlCommandOf(params: Params): readonly string[] {
  const { owner, psql, host, port } = pgsqlServerOf(params);
  return [
    // The wrapper runs as root, so only psql may get this path.
    ...params["pglibs"] ? ["env", `LD_LIBRARY_PATH=${params["pglibs"]}`] : [],
    psql,
    ...["-U", owner, "-p", port, "-d", params["pgdb"] || "template1"],
    ...host ? ["-h", host] : [],
  ];
}

export const psqlEnvOf = (params: Params): Readonly<Record<string, string>> => ({
  PGAPPNAME: "hb",
  PGPASSWORD: params["monitor_password"] ?? "",
});
