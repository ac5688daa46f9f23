/** Follows a restart in which PostgreSQL's servers keep their roles. */
import { PGSQL_PROBE_INTERVAL, RESTART } from "../../model/mod.ts";
import { databaseInstancesOf, type StatusDocument } from "../../views/status/mod.ts";
import type { CliIo } from "../io.ts";
import type { ResourceOperand } from "../target.ts";
import type { ControlRequestProgress } from "./await_effect.ts";
import { restartRequestsIn } from "./restart_requests.ts";

const serversOf = ({ resources }: ResourceOperand, { snapshot }: StatusDocument) =>
  databaseInstancesOf(snapshot).filter(({ resource }) =>
    resources.some(({ id }) => id === resource.id)
  );

/** The daemon judges a restart by its servers' files, which may have been edited a moment ago. */
export async function awaitSamples(
  target: ResourceOperand,
  document: StatusDocument,
  io: CliIo,
): Promise<void> {
  if (!serversOf(target, document).some(({ facts }) => facts.lowered)) return;
  await io.pause(1.5 * PGSQL_PROBE_INTERVAL);
}

/** Null once all servers have started again. */
export function progressInPlace(
  target: ResourceOperand,
  before: StatusDocument,
  document: StatusDocument,
): ControlRequestProgress | null {
  const requests = restartRequestsIn(target, document);
  const failed = requests.find(({ value }) => value !== RESTART.due && value !== RESTART.running);
  if (failed) return { kind: "failed", text: `on ${failed.node}: ${failed.value}` };
  const running = requests.find(({ value }) => value === RESTART.running);
  if (running) return { kind: "waiting", what: `it is restarting on ${running.node}` };
  const due = requests.map(({ node }) => node).join(", ");
  if (due !== "") return { kind: "waiting", what: `its restart is still due on ${due}` };
  const now = serversOf(target, document);
  const left = serversOf(target, before).find(({ here, facts }) =>
    here.state === "started" &&
    !now.some((one) => one.here.node === here.node && one.facts.startedAt !== facts.startedAt)
  );
  return left ? { kind: "waiting", what: `it has not restarted on ${left.here.node}` } : null;
}
