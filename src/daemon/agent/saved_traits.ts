/** The agents' last valid meta-data, kept in the state directory across restarts and reboots. */
import * as v from "valibot";
import type { AgentTraits, AgentTraitsMap } from "../../engine/executor/mod.ts";
import { ACTIONS_WITH_CONFIGURABLE_TIMEOUT } from "../../model/mod.ts";
import { writeFileDurably } from "../../host/file/durable_file.ts";
import { readText } from "../../host/file/text_file.ts";

const FILE = "agents.json";

const NAMES = v.array(v.string());

const TRAITS_SCHEMA = v.object({
  timeouts: v.record(
    v.picklist(ACTIONS_WITH_CONFIGURABLE_TIMEOUT),
    v.pipe(v.number(), v.minValue(1)),
  ),
  reload: v.nullable(v.object({
    action: v.picklist(["reload", "reload-agent"]),
    parameters: v.pipe(NAMES, v.transform((names) => new Set(names))),
  })),
  secrets: v.exactOptional(NAMES),
  pidFiles: v.exactOptional(NAMES),
  signalsReadiness: v.exactOptional(v.boolean()),
});

const FILE_SCHEMA = v.pipe(v.string(), v.parseJson(), v.record(v.string(), TRAITS_SCHEMA));

/**
 * Reads the saved agent meta-data. Returns an empty map if the file is missing or damaged, which is
 * harmless because the agents are queried anyway.
 */
export async function readSavedAgentTraits(directory: string): Promise<AgentTraitsMap> {
  const text = await readText(`${directory}/${FILE}`);
  const parsed = v.safeParse(FILE_SCHEMA, text.ok ? text.value : "{}");
  return new Map(parsed.success ? Object.entries(parsed.output) as [string, AgentTraits][] : []);
}

/** Saves the agents' meta-data in the state directory. @throws the file system's error. */
export const saveAgentTraits = (directory: string, agents: AgentTraitsMap): Promise<void> =>
  writeFileDurably(directory, FILE, serialize(Object.fromEntries(agents)));

export const areSameAgentTraits = (one: AgentTraits | undefined, other: AgentTraits): boolean =>
  serialize(one) === serialize(other);

const serialize = (data: unknown): string =>
  JSON.stringify(data, (_, value) => value instanceof Set ? [...value] : value);
