/** The manual's two-node set-up, with the lab's names and addresses. */
import { readPage, sectionText } from "../../contracts/docs/markdown.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";

export const withLabNamesAndAddresses = (text: string): string =>
  text.replaceAll("192.168.1.100", SERVICE_ADDRESS)
    .replaceAll("192.168.1.", SERVICE_ADDRESS.replace(/\d+$/, ""))
    .replaceAll(/\bnode(\d)\b/g, "n$1");

export const manualSetupSteps = (): string =>
  withLabNamesAndAddresses(sectionText(readPage("docs/start/installation.md"), "## Manual set-up"));
