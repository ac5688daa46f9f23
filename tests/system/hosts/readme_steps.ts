/** The manual's two-node set-up, with the lab's names and addresses. */
import { readPage, sectionText } from "../../contracts/docs/markdown.ts";
import { ADDRESS } from "../e2e/scenario.ts";

export const forLab = (text: string): string =>
  text.replaceAll("192.168.1.100", ADDRESS)
    .replaceAll("192.168.1.", ADDRESS.replace(/\d+$/, ""))
    .replaceAll(/\bnode(\d)\b/g, "n$1");

export const readmeSteps = (): string =>
  forLab(sectionText(readPage("docs/start/installation.md"), "## Manual set-up"));
