/** Surveys where each service finds its data on this host, for the comparison with the active node. */
import { readUnitStorage } from "../../../host/facts/unit_storage.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { bootNow } from "../../../host/system/clock.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import {
  type ClusterConfig,
  type DataSurvey,
  isServiceAgent,
  type Millis,
  millisBetween,
  mountPointsOf,
  type ResourceId,
  resourcesWithComparedData,
} from "../../../model/mod.ts";

const TOOL_TIMEOUT: Millis = 15_000;
/** A start may wait for the first pass. The next pass continues with the remaining services. */
const PASS_LIMIT: Millis = 5000;

const run: RunUtility = (argv, keptBytes) => runHostUtility(argv, TOOL_TIMEOUT, keptBytes);

type Surveys = ReadonlyMap<ResourceId, DataSurvey>;

export class DataSurveyor {
  /** The oldest comes first. Null if no survey of the service has succeeded. */
  #surveys = new Map<ResourceId, DataSurvey | null>();

  /** Returns null if no resource can have shared data. A failed survey keeps the last result. */
  async survey(config: ClusterConfig): Promise<Surveys | null> {
    // An agent of another class has the place of its data in its parameters, which are equal.
    const compared = resourcesWithComparedData(config)
      .filter(({ agent }) => agent.class === "systemd" || !isServiceAgent(agent));
    if (compared.length === 0) return null;
    const units = new Map(
      compared.filter(({ agent }) => isServiceAgent(agent))
        .map(({ id, agent }) => [id, agent.type]),
    );
    await this.#pass(units, mountPointsOf(config.resources));
    return new Map([...this.#surveys].flatMap(([id, survey]) => survey ? [[id, survey]] : []));
  }

  async #pass(units: ReadonlyMap<ResourceId, string>, managed: readonly string[]): Promise<void> {
    const began = bootNow();
    const known = new Map([...this.#surveys].filter(([id]) => units.has(id)));
    this.#surveys = known;
    for (const id of [...units.keys().filter((id) => !known.has(id)), ...known.keys()]) {
      if (millisBetween(began, bootNow()) > PASS_LIMIT) break;
      const { survey } = await readUnitStorage(units.get(id) ?? "", run, { managed });
      const last = known.get(id) ?? null;
      known.delete(id);
      known.set(id, survey ?? last);
    }
  }
}
