/**
 * Runs parts of `src/daemon` in a child process inside a network namespace. The test sends commands
 * as JSON lines.
 */
import {
  type AgentExecutionEnvironment,
  createOneOffOperation,
  type RawAgentRunResult,
} from "../../../src/engine/executor/mod.ts";
import { AgentRunner } from "../../../src/daemon/agent/run_agent.ts";
import { LinkManager } from "../../../src/daemon/link/links.ts";
import { PingNodeMonitor } from "../../../src/daemon/ping/pings.ts";
import { missingVipRestorer } from "../../../src/daemon/vip/vip.ts";
import {
  type AgentAction,
  asNodeName,
  type LinkConfig,
  type NodeName,
  type PingConfig,
  type ResourceConfig,
} from "../../../src/model/mod.ts";
import type { TestNamespaces } from "./namespaces.ts";

/** A command that the test sends to the child process. */
export type ChildCommand =
  | {
    readonly kind: "vip";
    readonly action: AgentAction;
    readonly params: Record<string, string>;
    /** For a reload, the parameters that the resource was started with. */
    readonly before?: Record<string, string>;
  }
  | {
    /** Runs the action concurrently on one virtual IP resource for each element of `all`. */
    readonly kind: "vips";
    readonly action: AgentAction;
    readonly all: readonly Record<string, string>[];
    /**
     * The index in `all` of a resource whose operation is cancelled immediately after it starts.
     */
    readonly cancel?: number;
  }
  | { readonly kind: "links"; readonly links: readonly LinkConfig[]; readonly self: NodeName }
  | { readonly kind: "send"; readonly text: string; readonly to: NodeName | null }
  /** Permits periodic gratuitous ARP, as the engine does while it holds the lease. */
  | { readonly kind: "lease" }
  | { readonly kind: "counters" }
  | { readonly kind: "pings"; readonly pings: readonly PingConfig[] };

/** A JSON message from the child process: a reply to a command, or an event. */
// deno-lint-ignore no-explicit-any
export type ChildMessage = any;

/** The timeout for replies, events and agent operations. */
const TIMEOUT_MS = 20_000;

/** The test's handle on the child process. */
export class NamespaceChild implements AsyncDisposable {
  readonly #process: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #reading: Promise<void>;
  readonly messages: ChildMessage[] = [];
  #wake = () => {};

  /** @param prefix a wrapper command for the process, for example one that drops capabilities. */
  constructor(namespaces: TestNamespaces, name: string, prefix: readonly string[] = []) {
    const argv = [...prefix, Deno.execPath(), "run", "--allow-all", import.meta.filename!];
    this.#process = namespaces.spawn(name, argv);
    this.#input = this.#process.stdin.getWriter();
    this.#reading = this.#read();
  }

  /** Sends a command and waits for its reply. */
  async ask(command: ChildCommand): Promise<ChildMessage> {
    const before = this.messages.length;
    await this.#input.write(new TextEncoder().encode(`${JSON.stringify(command)}\n`));
    return (await this.until((message) => message.answer !== undefined, before)).answer;
  }

  /** Waits for the first matching message at or after the index `from`. */
  async until(fits: (message: ChildMessage) => boolean, from = 0): Promise<ChildMessage> {
    const deadline = Date.now() + TIMEOUT_MS;
    for (;;) {
      const found = this.messages.slice(from).find(fits);
      if (found !== undefined) return found;
      if (Date.now() > deadline) {
        throw new Error(`expected message not received; got ${JSON.stringify(this.messages)}`);
      }
      let timer;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        timer = setTimeout(resolve, deadline - Date.now() + 1);
      });
      clearTimeout(timer);
    }
  }

  signal(signal: Deno.Signal): void {
    this.#process.kill(signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#input.close();
    await this.#process.status;
    await this.#reading;
  }

  async #read(): Promise<void> {
    let rest = "";
    for await (const chunk of this.#process.stdout.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop() ?? "";
      this.messages.push(...lines.map((line) => JSON.parse(line)));
      this.#wake();
    }
  }
}

/** Prints a message for the test. The code from here on runs in the child process. */
const emit = (message: unknown) => console.log(JSON.stringify(message));

function runVip(
  { action, params, before }: ChildCommand & { kind: "vip" },
  isCancelled = false,
): Promise<RawAgentRunResult> {
  const resource = (params: unknown) =>
    ({ id: "ip", agent: { class: "hb", type: "vip" }, params }) as ResourceConfig;
  const operation = {
    ...createOneOffOperation(resource(params), action, TIMEOUT_MS),
    before: resource(before),
  };
  return new Promise((resolve) => {
    const host = { node: asNodeName("n1") } as AgentExecutionEnvironment;
    const runner = new AgentRunner(host, (_, outcome) => resolve(outcome));
    runner.run(operation);
    if (isCancelled) runner.cancel(operation.id);
  });
}

function countAddresses(): number {
  const args = ["-json", "-brief", "address", "show", "eth0", "scope", "global"];
  const { stdout } = new Deno.Command("ip", { args }).outputSync();
  return new TextDecoder().decode(stdout).match(/"local"/g)?.length ?? 0;
}

async function execute(
  command: ChildCommand,
  links: LinkManager,
  pings: PingNodeMonitor,
): Promise<unknown> {
  switch (command.kind) {
    case "vip":
      return await runVip(command);
    case "vips": {
      const { action, all, cancel } = command;
      const runs = all.map((params, at) => runVip({ kind: "vip", action, params }, at === cancel));
      const atFirstResult = await Promise.race(runs).then(countAddresses);
      const outcomes = await Promise.all(runs);
      const results = outcomes.map((one) => one.kind === "exited" ? one.status : one.kind);
      return { atFirstResult, results };
    }
    case "links":
      return links.configure(command.links, command.self);
    case "send":
      return links.send(new TextEncoder().encode(command.text), command.to, undefined);
    case "lease":
      Object.assign(missingVipRestorer, { supervisor: { mayClaim: () => true } });
      return null;
    case "counters":
      return links.counters();
    case "pings":
      return pings.configure(command.pings);
  }
}

if (import.meta.main) {
  const links = new LinkManager();
  links.listen({
    onDatagram: (link, bytes) => {
      const received = new TextDecoder("latin1").decode(bytes);
      const isPeers = !received.startsWith("junk");
      if (isPeers) emit({ link, heard: received });
      return isPeers;
    },
    onFlood: (flood) => emit({ flood }),
    onState: (link, state, why) => emit({ link, state, why }),
  });
  const pings = new PingNodeMonitor({
    onAnswer: (ping) => emit({ ping }),
    onProblem: (problem) => emit({ problem }),
  });
  let rest = "";
  for await (const chunk of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      emit({ answer: (await execute(JSON.parse(line), links, pings)) ?? null });
    }
  }
  links.close();
  pings.close();
}
