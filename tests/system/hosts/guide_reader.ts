/** Types the `console` blocks of docs/guide.md in order, and compares the output with the page. */
import { assertEquals, assertMatch } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import type { LabCommandResult } from "../../../src/cli/demo/lab/command.ts";
import { codeBlocks, readPage } from "../../contracts/docs/markdown.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS } from "../e2e/scenario.ts";
import { withLabNamesAndAddresses } from "./readme_steps.ts";
import { labAddress } from "./ssh_access.ts";

/** Unlike /root, this directory of a test host survives a reboot. */
export const WORKING_DIRECTORY = "/opt/guide";
export const WEBHOOK_ADDRESS = `${labAddress(4)}:9099`;

/** These commands change nothing, so a reader repeats them until the cluster has settled. */
const QUERY = /^(curl|hb status|hb why)\b/;

/** Times, counts and alignment vary between runs. The digit of a node's name must match. */
const normalized = (text: string): string =>
  text.replaceAll(/\b\d[\d.]* ?m?s\b/g, "TIME").replaceAll(/\b\d+/g, "0").replaceAll(/\s+/g, " ")
    .trim();

function outputPattern(sample: string): RegExp {
  const parts = sample.split("[...]").map((part) => normalized(part).replaceAll(/[^\w ]/g, "\\$&"));
  return new RegExp(`^${parts.join(".*")}$`);
}

interface Block {
  readonly heading: string;
  readonly text: string;
}

export type Terminal = Pick<BootedHost, "name" | "run">;

export class GuideReader {
  /** How long the reader repeats a query whose output differs from the page. */
  protected readonly patience: number = EVENTUAL_TIMEOUT_MS;
  readonly #terminals: Readonly<Record<string, Terminal>>;
  readonly #blocks: Block[];

  /** `terminals` has one for each prompt. */
  constructor(terminals: Readonly<Record<string, Terminal>>, text = readPage("docs/guide.md")) {
    const page = withLabNamesAndAddresses(text)
      .replaceAll("https://chat.example.org", `http://${WEBHOOK_ADDRESS}`);
    this.#terminals = terminals;
    this.#blocks = page.split(/^##+ /m).flatMap((section) =>
      codeBlocks(section, "console").map((text) => ({ heading: section.split("\n")[0]!, text }))
    );
  }

  /** Types the next block, which must stand under `heading`. */
  async type(heading: string): Promise<void> {
    const block = this.#blocks.shift();
    assertEquals(block?.heading, heading);
    await this.typeBlock(block!.text);
  }

  async typeBlock(text: string): Promise<void> {
    for (const step of text.split(/^(?=\w+[#$] )/m)) {
      const [, prompt = "", command = "", sample = ""] = /^(\w+)[#$] (.*)\n?([^]*)/.exec(step)!;
      await this.#typeCommand(this.#terminals[prompt]!, command, outputPattern(sample));
    }
  }

  assertFinished(): void {
    assertEquals(this.#blocks, []);
  }

  protected judge(command: string, { code, output }: LabCommandResult, expected: RegExp): void {
    if (!QUERY.test(command)) assertEquals(code, 0, command);
    assertMatch(normalized(output), expected);
  }

  async #typeCommand(host: Terminal, command: string, expected: RegExp): Promise<void> {
    const script = `exec 2>&1; export no_proxy='*'; cd ${WORKING_DIRECTORY}; ${command}`;
    const deadline = QUERY.test(command) ? Date.now() + this.patience : 0;
    let result = await host.run("sh", "-ec", script);
    while (!expected.test(normalized(result.output)) && Date.now() < deadline) {
      await delay(500);
      result = await host.run("sh", "-ec", script);
    }
    console.log(`${host.name}# ${command}\n${result.output}`);
    this.judge(command, result, expected);
  }
}
