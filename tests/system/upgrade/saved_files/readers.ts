/** Opens each kind of saved file with today's code, and checks the facts that `record.ts` left. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { readAdopted } from "../../../../src/cli/deploy/adopted.ts";
import { readAttempts, readRecord } from "../../../../src/cli/deploy/record.ts";
import { main } from "../../../../src/cli/mod.ts";
import { RootShellHost } from "../../../../src/cli/ssh/host.ts";
import { parseConfig } from "../../../../src/config/mod.ts";
import { readSavedAgentTraits } from "../../../../src/daemon/agent/saved_traits.ts";
import { ConditionWatcher } from "../../../../src/daemon/alert/condition_watcher.ts";
import { Outbox } from "../../../../src/daemon/alert/outbox.ts";
import { parseStamp } from "../../../../src/daemon/databases/redis/redis_stamp.ts";
import { ActiveNodeHistoryFile } from "../../../../src/daemon/log/activity_log.ts";
import { readEventHistoryTail } from "../../../../src/daemon/log/history_tail.ts";
import { ConfigHistory } from "../../../../src/daemon/state/config_history.ts";
import { ConfigSourceTexts } from "../../../../src/daemon/state/saved_config.ts";
import { parsePcsBatchFile } from "../../../../src/interop/cib/mod.ts";
import {
  asNodeName,
  DEPLOYMENT_RECEIPT,
  deploymentDirectoryOf,
  type Instant,
  parseJson,
  type ResourceId,
  SHARED_FILES_SCHEMA,
  sharedFilesPathOf,
  STATE_DIRECTORY,
} from "../../../../src/model/mod.ts";
import { parseEventHistoryLines } from "../../../../src/views/status/events/merge_histories.ts";
import { fakeIo } from "../../../unit/cli/fake_io.ts";
import { alert } from "../../../unit/daemon/alerts_rig.ts";
import { statusDocumentOf } from "../../../unit/views/status/documents.ts";
import type { Release } from "../release.ts";
import { ADOPTED_FILE, NAMED_FILE, REMOVED_FILE } from "./files.ts";
import { openDirectory, readState } from "./state_reader.ts";
import { assertWhole } from "./whole.ts";

export interface SavedFile {
  /** A temporary copy of the release's state directory, which the reader may change. */
  readonly directory: string;
  readonly text: string;
  /** True if that release or a later one saved the file. */
  readonly isSince: (release: Release) => boolean;
}

type Reader = (file: SavedFile) => Promise<void> | void;

/** Each file with the first release whose recording has it. */
export const READERS: Readonly<Record<string, readonly [since: Release, read: Reader]>> = {
  "state.json": ["0.1.0", readState],
  "generation": ["0.1.0", readGeneration],
  "config.json": ["0.1.0", readConfig],
  "history.jsonl": ["0.1.0", readEvents],
  "activity.json": ["0.1.0", readActivity],
  "agents.json": ["0.2.0", readAgents],
  "config-history/1.json": ["0.2.0", (file) => readRevision(1, file)],
  "config-history/2.json": ["0.2.0", (file) => readRevision(2, file)],
  "entries-valid": ["0.3.0", readEntriesMarker],
  "conditions.json": ["0.4.0", readConditions],
  "cib.xml": ["0.5.0", readBatchFile],
  "deployments/nginx/record.json": ["0.6.0", readDeployments],
  "deployments/nginx/received.json": ["0.6.0", readReceipt],
  "deployments/nginx/attempts": ["0.6.0", readDeploymentAttempts],
  "deployments/nginx/shared/n2.json": ["0.7.0", readSharedFiles],
  "outbox.json": ["0.7.0", readOutbox],
  "hb-position.json": ["0.7.0", readPosition],
  "deployments/nginx/adopted.json": ["0.9.0", readAdoptedFiles],
};

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];
const NGINX = "nginx" as ResourceId;

function failOnWarning(warning: string): never {
  throw new Error(`The reader warned: ${warning}`);
}

async function readGeneration({ directory, text }: SavedFile): Promise<void> {
  assertEquals((await openDirectory(directory)).generation, Number(text) + 1);
}

async function readConfig({ directory, text }: SavedFile): Promise<void> {
  const { config } = await openDirectory(directory);
  assertWhole(config, JSON.parse(text));
  const resources = new ConfigSourceTexts().parse(config!, n1)?.active.resources ?? [];
  assertWhole(resources.find(({ id }) => id === "app"), { params: { fake: "red" } });
}

async function readEvents({ directory, text }: SavedFile): Promise<void> {
  const { lines } = await readEventHistoryTail(`${directory}/history.jsonl`, 2 ** 20);
  const events = parseEventHistoryLines(lines);
  const stored = text.trimEnd().split("\n").map((line) => JSON.parse(line));
  assertWhole(events.map(({ wall, ...rest }) => ({ at: wall, ...rest })), stored);
  assert(events.some(({ event }) => event.kind === "fenced" && event.node === n2));
}

function readActivity({ directory, text }: SavedFile): void {
  const activity = new ActiveNodeHistoryFile(directory).list();
  assertWhole(activity, JSON.parse(text));
  assertEquals(activity.find(({ unit }) => unit === "vip")?.spans.at(-1)?.on, [n1]);
}

async function readAgents({ directory, text }: SavedFile): Promise<void> {
  const agents = Object.fromEntries(await readSavedAgentTraits(directory));
  assertWhole(agents, JSON.parse(text));
  assertWhole(agents, { "ocf:heartbeat:Dummy": { reload: { parameters: ["fake"] } } });
}

async function readRevision(id: number, { directory, text }: SavedFile): Promise<void> {
  const history = new ConfigHistory(directory, "cluster.toml", failOnWarning);
  const [{ entries, problems }, toml] = [await history.list(), await history.textOf(id)];
  assertEquals(problems, []);
  assert(toml.ok);
  const revision = entries.find((entry) => entry.id === id)?.revision;
  assertWhole({ format: 1, revision, text: toml.value }, JSON.parse(text));
  assertEquals(revision?.number, id);
  assert(parseConfig(toml.value, "cluster.toml").config !== null, "Cannot parse the revision");
}

async function readEntriesMarker({ directory }: SavedFile): Promise<void> {
  assertEquals(Object.keys((await openDirectory(directory)).saved?.nodes ?? {}), ["n2"]);
}

/** A new alert target makes the watcher send the open conditions, and save them again. */
async function readConditions({ directory, text }: SavedFile): Promise<void> {
  const sent: string[] = [];
  const watcher = new ConditionWatcher(directory, {
    now: () => 0 as Instant,
    document: () => statusDocumentOf({ node: n1 }),
    alerts: () => ["ops", "new"].map((name) => alert(null, { name, on: ["condition"] })),
    log: (_, warning) => failOnWarning(warning),
    send: ({ facts: { state, code } }, targets) => {
      sent.push(`${state} ${code} to ${targets.map(({ name }) => name)}`);
      return Promise.resolve();
    },
  });
  watcher.poll();
  await watcher.idle();
  watcher.close();
  // The current release supplies the severity and the remedy of each code.
  const { unsent, ...stored } = JSON.parse(
    text,
    (key, value) => key === "severity" || key === "remedy" ? undefined : value,
  );
  assertWhole(JSON.parse(await Deno.readTextFile(`${directory}/conditions.json`)), stored);
  assertEquals(sent, [
    ...unsent.map(() => "began failover_impossible to ops,new"),
    "began failover_impossible to new",
  ]);
}

function readOutbox({ directory, text }: SavedFile): void {
  const { entries, unexaminedSince } = new Outbox(directory, failOnWarning);
  assertWhole({ format: 1, entries, unexaminedSince }, JSON.parse(text));
  assert(entries.some(({ facts }) => facts["node"] === "n2" && facts["desc"] === "lost"));
}

function readPosition({ text }: SavedFile): void {
  const stamp = parseStamp(text);
  assertWhole(stamp, JSON.parse(text));
  assertWhole(stamp, { memory: { isLive: true, copy: { kind: "data" } } });
}

/** An edit with `pcs -f` must change one value, and keep the rest of the configuration. */
async function readBatchFile({ text }: SavedFile): Promise<void> {
  let edited = "";
  const io = fakeIo({
    files: { "/cib.xml": text },
    changes: {
      writeBytes: (_, bytes) => (edited = new TextDecoder().decode(bytes), Promise.resolve(null)),
    },
  });
  const command = "tool pcs -f /cib.xml resource update app fake=blue --force";
  assertEquals(await main(command.split(" "), io), 0, io.complaints.join("\n"));
  assertStringIncludes(sourceOf(text), '"red"');
  assertEquals(sourceOf(edited), sourceOf(text).replace('"red"', '"blue"'));
}

function sourceOf(batchFile: string): string {
  const parsed = parsePcsBatchFile(batchFile);
  assert(parsed?.ok && "source" in parsed.value, "Cannot parse the batch file");
  return parsed.value.source;
}

/** A host that runs its scripts locally, with `directory` as its state directory. */
const hostWith = (directory: string): RootShellHost =>
  new RootShellHost(n1, {
    run: async (script) => {
      const args = ["-c", script.replaceAll(STATE_DIRECTORY, ".")];
      const { code, stdout } = await new Deno.Command("sh", { args, cwd: directory }).output();
      return { status: code, stdout: new TextDecoder().decode(stdout), stderr: "" };
    },
    close: () => Promise.resolve(),
  });

async function readDeployments({ directory, text, isSince }: SavedFile): Promise<void> {
  const record = await readRecord(hostWith(directory), NGINX);
  assertWhole(record, JSON.parse(text));
  const path = "/etc/nginx/nginx.conf";
  const entries = [
    record.versions[path]?.entry,
    ...record.revisions.map((one) => one.before[path]),
  ];
  assertMatch(entries.map((entry) => atob(entry?.content ?? "")).join(), /page3.*page2.*page1/s);
  if (isSince("0.10.0")) assertEquals(record.revisions.at(-1)?.before[REMOVED_FILE]?.hasAcl, true);
}

const namedFiles = (isSince: SavedFile["isSince"]): readonly string[] => [
  ...isSince("0.9.0") ? [ADOPTED_FILE] : [],
  ...isSince("0.8.0") ? [NAMED_FILE] : [],
];

async function readReceipt({ directory, text, isSince }: SavedFile): Promise<void> {
  const path = `${deploymentDirectoryOf(NGINX, directory)}/${DEPLOYMENT_RECEIPT.name}`;
  const receipt = parseJson(DEPLOYMENT_RECEIPT.schema, await Deno.readTextFile(path));
  assertWhole(receipt, JSON.parse(text));
  assertEquals(receipt?.received, (await readRecord(hostWith(directory), NGINX)).received);
  assertEquals(receipt?.named ?? [], namedFiles(isSince));
}

async function readDeploymentAttempts({ directory }: SavedFile): Promise<void> {
  const host = hostWith(directory);
  const stamps = (await readRecord(host, NGINX)).revisions.map(({ stamp }) => stamp);
  assertEquals(await readAttempts(host, NGINX), stamps.toReversed());
}

async function readAdoptedFiles({ directory, text }: SavedFile): Promise<void> {
  const paths = await readAdopted(hostWith(directory), NGINX);
  assertWhole({ format: 1, paths }, JSON.parse(text));
  assertEquals(paths, [ADOPTED_FILE]);
}

async function readSharedFiles({ directory, text, isSince }: SavedFile): Promise<void> {
  const path = sharedFilesPathOf(NGINX, n2, directory);
  const shared = parseJson(SHARED_FILES_SCHEMA, await Deno.readTextFile(path));
  assertWhole(shared, JSON.parse(text));
  assertEquals(shared?.hashes.map(([file]) => file), [
    "/etc/nginx/nginx.conf",
    ...namedFiles(isSince),
  ]);
}
