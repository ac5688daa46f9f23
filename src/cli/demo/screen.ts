/**
 * The demo's terminal output: numbered steps, and a bar that shows the client's recent responses.
 */
import type { HttpPollSample } from "./lab/mod.ts";

/** The milliseconds that one character represents in the bar chart of the client's responses. */
const MARK = 50;
const MARKS = 60;

const colourful = Deno.stdout.isTerminal() && Deno.env.get("NO_COLOR") === undefined;
const paint = (code: string, text: string): string =>
  colourful ? `\x1b[${code}m${text}\x1b[0m` : text;

export const boldText = (text: string): string => paint("1", text);
export const dimText = (text: string): string => paint("2", text);
export const greenText = (text: string): string => paint("32", text);
export const boldRedText = (text: string): string => paint("31;1", text);
/** Each node has its own color, so that a failover is easy to see. */
const NODE_COLOURS = ["36", "33", "35"];

export class DemoScreen {
  #step = 0;

  constructor(readonly steps: number) {}

  print(text = ""): void {
    console.log(text);
  }

  /** Prints the next step's number, title and description. */
  step(title: string, what: string): void {
    this.#step += 1;
    this.print(`\n${boldText(`${this.#step}/${this.steps}  ${title}`)}`);
    if (what !== "") this.print(indent(dimText(what)));
  }

  /** Prints the result of a step. */
  result(text: string): void {
    this.print(indent(text));
  }

  /** Prints a command and its output. */
  command(command: string, output: string): void {
    this.print(indent(`${dimText("$")} ${command}`));
    this.print(indent(dimText(output.trim())));
  }

  /**
   * Prints a bar that shows which node responded to the client during the three seconds before
   * `to`.
   */
  strip(answers: readonly HttpPollSample[], to: number): void {
    this.print(indent(strip(answers, to)));
  }

  /**
   * Keeps redrawing the bar chart of the client's responses until `stop` is called. Does nothing
   * unless the output is a color terminal.
   */
  live(answers: () => readonly HttpPollSample[], now: () => number): { stop(): void } {
    if (!colourful) return { stop: () => {} };
    const draw = () =>
      Deno.stdout.writeSync(new TextEncoder().encode(`\r${indent(strip(answers(), now()))}`));
    const timer = setInterval(draw, MARK * 2);
    return {
      stop: () => {
        clearInterval(timer);
        Deno.stdout.writeSync(new TextEncoder().encode("\r\x1b[2K"));
      },
    };
  }
}

const indent = (text: string): string =>
  text.split("\n").map((line) => `     ${line}`.trimEnd()).join("\n");

/**
 * Renders a timeline such as `n1 ████████····████ n2`. A block is an interval with a response, and
 * a dot is an interval without one. The labels are the first and the last node that responded.
 */
function strip(answers: readonly HttpPollSample[], to: number): string {
  const from = to - MARK * MARKS;
  const cells = Array.from({ length: MARKS }, () => "");
  for (const { at, from: node } of answers) {
    const cell = Math.floor((at - from) / MARK);
    if (cell >= 0 && cell < MARKS) cells[cell] = node;
  }
  const marks = cells.map((node) => node === "" ? boldRedText("·") : paint(colourOf(node), "█"));
  const [first = "––", last = "––"] = [
    cells.find((node) => node !== ""),
    cells.findLast((node) => node !== ""),
  ];
  return `${paint(colourOf(first), first)} ${marks.join("")} ${paint(colourOf(last), last)}`;
}

const colourOf = (node: string): string =>
  NODE_COLOURS[(Number(node.replace(/^\D+/, "")) || 1) % NODE_COLOURS.length] ?? "37";
