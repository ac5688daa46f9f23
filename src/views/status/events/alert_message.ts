/** Formats an alert as a webhook body or an email. */
import { escapeUnprintable } from "../../../base/mod.ts";
import type { Alert } from "./alert.ts";

/**
 * An alert that is ready to be sent. `facts` holds the alert's variables, which now include its
 * time, such as Pacemaker's `timestamp`.
 */
type TimestampedAlert = Pick<Alert, "facts" | "kind" | "text">;

/** A user's words in a server's error must not notify a channel or disguise a link. */
const withoutMarkup = (text: string): string =>
  text.replaceAll("<", "‹").replaceAll(">", "›")
    // The `@` of a unit's instance or of a mail address stays, except where Discord would react.
    .replace(/(?<![a-z\d])@|@(?=everyone|here)/gi, "＠")
    .replace(/\](?=\s?\()/g, "］").replace(/(?<=[\r\n] {0,3})\[/g, "［");

/** Returns a webhook's JSON: all alert variables, and the `text` that chat services display. */
export const formatAlertWebhookBody = ({ kind, facts, text }: TimestampedAlert): string =>
  JSON.stringify({ text: withoutMarkup(text), kind, ...facts });

/** The command that shows the details for each kind of alert. */
const DETAILS_COMMAND: Readonly<Record<Alert["kind"], string>> = {
  test: "hb status",
  node: "hb status",
  resource: "hb status -rf",
  fencing: "hb status -m",
  condition: "hb status",
  incident: "hb why",
};

/** The maximum length of the subject, in characters. Mail clients show fewer. */
const MAX_SUBJECT = 200;

/**
 * Formats an email for `sendmail -t`, which adds the sender and date. Sources: RFC 5322, RFC 3834.
 */
export function formatAlertMail(
  { kind, facts, text }: TimestampedAlert,
  to: readonly string[],
): string {
  const { node, rsc, remedy, timestamp = "" } = facts;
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
    ...node ? [`Node:      ${escapeUnprintable(node)}`] : [],
    ...rsc ? [`Resource:  ${escapeUnprintable(rsc)}`] : [],
    `When:      ${timestamp}`,
    ...remedy ? [`Remedy:    ${remedy}`] : [],
    "",
    "For details, run on any node:",
    "",
    `    ${DETAILS_COMMAND[kind]}`,
    "    hb history",
    "",
  ].join("\n");
}
