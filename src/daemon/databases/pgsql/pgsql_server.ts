/** Asks the PostgreSQL server of a data directory for a sign of life, or stops it. */
import { runProgram } from "../../../host/process/program.ts";
import { type Millis, PGSQL_LOGIN_OPTION, pgsqlServerOf } from "../../../model/mod.ts";
import { ownCommand } from "../../../host/system/own_process.ts";
import { servesUnderOverload } from "../overload.ts";
import { ENV, holdsWithin, idsOf, type Params, TIMEOUT, valuesIn } from "../probe.ts";
import type { Answer, Server } from "../server.ts";
import { visitProcesses } from "./pgsql_processes.ts";

/**
 * Any other refusal, such as one for a recovery or for damaged files, hits every client. That
 * includes 42501: a superuser needs no right to connect, so it means a read-only or forbidden file.
 */
const REFUSALS: Readonly<Record<string, Answer["refusal"]>> = {
  ready: null,
  password: "login",
  "28000": "login", // pg_hba.conf, or a role that must not log in
  "3D000": "login", // no such database
  "55000": "login", // it accepts no connections
  "53300": "full",
};

/** Undefined if the result of a login is no sign of life. */
export const refusalOf = (result: string): Answer["refusal"] | undefined => REFUSALS[result];

const isPrimaryIn = (address: string): boolean => valuesIn(address, "standby").length === 0;

export class PgsqlServer implements Server {
  constructor(private readonly params: Params) {}

  async ask(): Promise<Answer | null> {
    const { owner } = pgsqlServerOf(this.params);
    const database = this.params["pgdb"] || "template1";
    const output = await visitProcesses(this.params, "address");
    const [host, port] = ["host", "port"].map((name) => valuesIn(output, name)[0]);
    const ids = host && port ? await idsOf(owner) : null;
    if (!host || !port || ids === null) return null;
    const [program = "", ...words] = ownCommand();
    const args = [PGSQL_LOGIN_OPTION, `${ids.uid}`, `${ids.gid}`, host, port, owner, database];
    const outcome = await runProgram(
      { programs: [program], args: [...words, ...args], env: ENV },
      { timeout: 2 * TIMEOUT, keep: "stdout" },
    );
    const result = outcome.kind === "exited" ? outcome.output.trim() : "";
    const refusal = refusalOf(result);
    if (refusal === undefined) return null;
    const remedy = `Let the user ${owner} log in to ${database} without a prompt, as with this ` +
      `first line in pg_hba.conf and a reload: local all ${owner} peer`;
    return { isPrimary: isPrimaryIn(output), refusal, ...refusal === "login" && { remedy } };
  }

  isOverloaded(period: Millis): boolean {
    return servesUnderOverload(Number(pgsqlServerOf(this.params).port), period);
  }

  async find(): ReturnType<Server["find"]> {
    const output = await visitProcesses(this.params, "address");
    return valuesIn(output, "process").length > 0 ? { isPrimary: isPrimaryIn(output) } : null;
  }

  /** As the agent does, this escalates from a fast shutdown to an immediate one. */
  async stop(timeout: Millis): Promise<boolean> {
    const isGone = async (): Promise<boolean> => await this.find() === null;
    await visitProcesses(this.params, "INT");
    if (await holdsWithin(Math.max(timeout - 2 * TIMEOUT, TIMEOUT), isGone)) return true;
    await visitProcesses(this.params, "QUIT");
    return await holdsWithin(2 * TIMEOUT, isGone);
  }
}
