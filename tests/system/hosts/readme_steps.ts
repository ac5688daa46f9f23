/**
 * Reads the manual's steps for setting up two nodes, and substitutes the test lab's host names and
 * addresses.
 */
import { readPage, sectionText } from "../../contracts/docs/markdown.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";

export const withLabNamesAndAddresses = (text: string): string =>
  text.replaceAll("192.168.1.100", SERVICE_ADDRESS)
    .replaceAll("192.168.1.", SERVICE_ADDRESS.replace(/\d+$/, ""))
    .replaceAll(/\bnode(\d)\b/g, "n$1");

export const manualSetupSteps = (): string =>
  withLabNamesAndAddresses(sectionText(readPage("docs/start/installation.md"), "## Manual set-up"));
