/** Adapts the steps and the configuration of a database's guide to the lab. */
import { assert } from "@std/assert";
import { codeBlocks, readPage, sectionText } from "../../contracts/docs/markdown.ts";
import { withLabNamesAndAddresses } from "./readme_steps.ts";

type StepReader = (heading: string, index?: number, language?: string) => string;

/** Returns a function that finds a code block of the page by its heading. */
export function stepReader(path: string): StepReader {
  const page = withLabNamesAndAddresses(readPage(path));
  return (heading, index = 0, language = "sh") => {
    const block = codeBlocks(sectionText(page, `## ${heading}`), language)[index];
    assert(block !== undefined, `${path} lacks a step under ${heading}`);
    return block;
  };
}

export const withFenceCommand = (config: string, command: string): string =>
  config.replaceAll(/agent = "fence_.*\n.*/g, `agent = "command"\ncommand = ["${command}"]`);
