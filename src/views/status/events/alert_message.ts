/** An alert as a webhook and as a mail have it. */
import { printable } from "../../../base/mod.ts";
import type { Alert } from "./alert.ts";

/** With when it was: `timestamp` and the like, by Pacemaker's names. */
type Told = Pick<Alert, "facts" | "kind" | "text">;

/**
 * The JSON for a webhook: `text`, which Slack, Mattermost and their kin show, and all facts. In `text`
 * an agent's words cannot call everybody (`<!channel>`), nor hide an address behind a word.
 */
export const webhookBody = ({ kind, facts, text }: Told): string =>
  JSON.stringify({ text: text.replaceAll("<", "‹").replaceAll(">", "›"), kind, ...facts });

/** The command that says more of it. */
const LOOK: Readonly<Record<Alert["kind"], string>> = {
  node: "hb status",
  resource: "hb status -rf",
  fencing: "hb status -m",
};

/** Characters; mail programs show less. */
const MAX_SUBJECT = 200;

/** A whole mail for `sendmail -t`, which adds who sends it and when. Sources: RFC 5322, RFC 3834. */
export function mailOf({ kind, facts, text }: Told, to: readonly string[]): string {
  const { node = "", rsc, timestamp = "" } = facts;
  const subject = text.replaceAll(/[^ -~]/gu, "?").slice(0, MAX_SUBJECT);
  return [
    `To: ${to.join(", ")}`,
    `Subject: ${subject}`,
    "Auto-Submitted: auto-generated",
    "MIME-Version: 1.0",
    "Content-Type: text/plain; charset=utf-8",
    "Content-Transfer-Encoding: 8bit",
    "",
    text,
    "",
    `Node:      ${printable(node)}`,
    ...rsc === undefined ? [] : [`Resource:  ${printable(rsc)}`],
    `When:      ${timestamp}`,
    "",
    "For details, run on any node:",
    "",
    `    ${LOOK[kind]}`,
    "    hb history",
    "",
  ].join("\n");
}
