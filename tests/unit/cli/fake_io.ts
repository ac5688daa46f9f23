/**
 * Fake I/O for command tests. It records the output, and simulates the daemon and files that the
 * test specifies.
 */
import { parseAgentMetadataXml, type RawAgentRunResult } from "../../../src/engine/executor/mod.ts";
import type { FileToWrite } from "../../../src/host/mod.ts";
import { ok, refuse } from "../../../src/base/mod.ts";
import { asInstant } from "../../../src/model/mod.ts";
import type { UnescapedCliIo } from "../../../src/cli/io.ts";
import type { ClusterState } from "../../../src/model/state/cluster_state.ts";
import { createControlApp, type StatusDocument } from "../../../src/views/status/mod.ts";
import type { AdminOrAgentRequest as NodeRequest } from "../../../src/engine/node/mod.ts";

export interface FakeIo extends UnescapedCliIo {
  readonly printed: string[];
  readonly complaints: string[];
  /** The requests that the fake daemon received. */
  readonly requests: NodeRequest[];
  /** Files that were written, by path. */
  readonly written: Map<string, FileToWrite>;
  /** Binary files that were written, by path. */
  readonly archives: Map<string, Uint8Array>;
  /** The control sockets that the command connected to. */
  readonly sockets: Set<string>;
}

export interface FakeIoSetup {
  /**
   * The status documents for successive queries; the last one repeats. If there are none, no daemon
   * is running.
   */
  readonly documents?: readonly StatusDocument[];
  /** Replaces `documents` if the status depends on the command's effects. */
  readonly status?: () => StatusDocument;
  /** The text of the active configuration. */
  readonly activeConfig?: string;
  /**
   * The cluster state that the fake daemon returns to commands that compute a plan. If it is
   * absent, the daemon returns no state.
   */
  readonly clusterState?: ClusterState;
  /** If set, the fake daemon refuses every request with this reason. */
  readonly refusal?: string;
  readonly files?: Readonly<Record<string, string>>;
  readonly environment?: Readonly<Record<string, string>>;
  readonly changes?: Partial<UnescapedCliIo>;
}

export function fakeIo(scene: FakeIoSetup = {}): FakeIo {
  const documents = [...scene.documents ?? []];
  const [printed, complaints, requests]: [string[], string[], NodeRequest[]] = [[], [], []];
  const sockets = new Set<string>();
  const archives = new Map<string, Uint8Array>();
  const written = new Map<string, FileToWrite>();
  const files = scene.files ?? {};
  let now = 0;
  const app = createControlApp(
    scene.status ?? (() => documents[0] as StatusDocument),
    (request) => {
      requests.push(request);
      return Promise.resolve(scene.refusal ?? null);
    },
    {
      config: () => scene.activeConfig ?? "",
      clusterState: () => scene.clusterState ?? null,
      uid: null,
    },
  );
  const readFile: UnescapedCliIo["readFile"] = (path) => {
    const text = Object.hasOwn(files, path) ? files[path] : undefined;
    return Promise.resolve(text === undefined ? refuse("there is no such file") : ok(text));
  };
  return {
    printed,
    complaints,
    requests,
    sockets,
    written,
    archives,
    print: (text) => printed.push(text),
    printError: (text) => complaints.push(text),
    isTerminal: false,
    colour: false,
    calledAs: "hb",
    program: "hb",
    runtime: "deno 1.2.3, v8 4.5",
    onStray: () => {},
    environment: (name) => scene.environment?.[name],
    hostname: () => "n1",
    now: () => asInstant(now),
    wallClock: () => 1_600_000_000,
    pause: (length) => {
      now += length;
      return Promise.resolve();
    },
    randomBytes: (count) => new Uint8Array(count).fill(7),
    readFile,
    readOldFile: readFile,
    namesIn: (directory) => {
      const inside = Object.keys(files).filter((path) => path.startsWith(`${directory}/`));
      const names = inside.map((path) => path.slice(directory.length + 1));
      return Promise.resolve(names.length === 0 ? refuse("there is no such file") : ok(names));
    },
    writeFiles: (directory, all, replace) => {
      const paths = all.map((file) => [`${directory}/${file.name}`, file] as const);
      const isThere = paths.some(([path]) => Object.hasOwn(files, path) || written.has(path));
      if (isThere && !replace) {
        return Promise.resolve({ why: "the files already exist", exists: true });
      }
      paths.forEach(([path, file]) => written.set(path, file));
      return Promise.resolve(null);
    },
    whatIsInPlace: ({ path, text }) => {
      const found = written.get(path)?.text ?? files[path];
      return Promise.resolve(
        ok(found === undefined ? "absent" : found === text ? "same" : "other"),
      );
    },
    putInPlace: ({ path, mode, text }) => {
      written.set(path, { name: path, mode, text: text ?? "" });
      return Promise.resolve(null);
    },
    removeFile: (path) => Promise.resolve(written.delete(path) ? null : "there is no such file"),
    openRootShell: () => Promise.resolve(refuse("no route to host")),
    readLink: () => Promise.resolve(null),
    createLink: () => Promise.resolve("read-only file system"),
    writeBytes: (path, bytes) => {
      archives.set(path, bytes);
      return Promise.resolve(null);
    },
    createDraft: () => Promise.resolve(refuse("read-only file system")),
    findProcesses: () => Promise.resolve([]),
    answersOn: () => Promise.resolve(false),
    confirm: () => null,
    promptSecret: () => null,
    onInterrupt: () => () => {},
    getText: () => Promise.resolve(refuse("no route to host")),
    runTool: () => Promise.resolve({ status: 127, output: "there is no such program" }),
    isUpgradePending: () => false,
    hostFacts: () => ({
      hostname: "n1",
      interfaces: [{ name: "eth0", up: true, broadcast: true, addresses: ["10.0.0.1/24"] }],
      keysFile: { exists: true, mode: 0o600, owner: 0, problem: null },
      fileExists: () => true,
      wayTo: (path) => [{ path, mode: 0o600, uid: 0, gid: 0 }],
      self: { uid: 0, gid: 0 },
      commandPath: (name) => `/usr/sbin/${name}`,
    }),
    request: async (socket, method, path, body) => {
      sockets.add(socket);
      if (documents.length === 0 && !scene.status) {
        return refuse({ kind: "noDaemon", why: `Cannot talk to the daemon on ${socket}` });
      }
      const init = method === "POST" ? { method, body: JSON.stringify(body) } : { method };
      const response = await app.request(path, init, { by: null, uid: 0 });
      const answer = { status: response.status, body: await response.text() };
      if (method === "GET" && documents.length > 1) documents.shift();
      return ok(answer);
    },
    runDaemon: () => Promise.resolve(0),
    agentHost: (node) => ({
      cluster: "test",
      node,
      stateDir: "/run",
      ocfRoot: "/ocf",
      initDir: "/init",
      heartbeatDir: "/ha",
      tools: null,
      socket: null,
    }),
    leaveDirectory: () => {},
    runOperation: () => Promise.resolve(exitedOutcome(0)),
    queryAgent: () => Promise.resolve(null),
    whyNotRun: () => Promise.resolve(null),
    queryFenceMetadata: () => Promise.resolve(parseAgentMetadataXml("<resource-agent/>")),
    isVirtualMachine: () => Promise.resolve(false),
    tryLinks: () => Promise.resolve([]),
    checkSbd: () => Promise.resolve({ ok: false, problem: "sbd is not running" }),
    runFence: () => Promise.resolve({ kind: "done" }),
    ...scene.changes,
  };
}

export const exitedOutcome = (status: number, output = ""): RawAgentRunResult => ({
  kind: "exited",
  status,
  output,
  notes: [],
});
