/** `hb alert add` and `hb alert remove`: the [[alert]] tables of cluster.toml. */
import {
  type ConfigTextTransform,
  insertTomlItem,
  readTomlValue,
  type TomlTable,
  unsetTomlValue,
} from "../../config/mod.ts";
import { ok, refuse } from "../../base/mod.ts";
import type { Command } from "../command.ts";
import { ExitCode } from "../exit_code.ts";
import { testNewAlert } from "../setup/alert_trial.ts";
import {
  appendEditsFromSetFlags,
  defineEditCommand,
  defineSetKeyValueCliFlag,
} from "./edit_command.ts";

const addition: Command = defineEditCommand({
  name: "alert add",
  operands: "NAME DESTINATION…",
  // A webhook's URL is a secret.
  publicOperands: 1,
  summary: "Send alerts by mail, to a webhook or to a program",
  details:
    "DESTINATION is a URL, a program's absolute path, or email addresses. The alert reports\n" +
    "incidents and conditions, and this node sends a test. For a Pacemaker alert agent, add\n" +
    "--set on=node,fencing,resource.",
  examples: [
    { args: "ops ops@example.org", purpose: "Send mail through the local sendmail" },
    { args: "chat https://chat.example.org/hooks/x7", purpose: "Post to Slack or Mattermost" },
  ],
  options: [defineSetKeyValueCliFlag("alert")],
  prepare: (given) => {
    const [name = "", ...words] = given.operands;
    const destination = destinationOf(words);
    if (destination === null) {
      return refuse("specify one HTTP or HTTPS URL, one absolute path, or email addresses");
    }
    const add: ConfigTextTransform = (text) =>
      hasAlert(text, name)
        ? refuse(`alert ${name} already exists`)
        : insertTomlItem(["alert"], { name, ...destination, on: ["incident", "condition"] })(text);
    return appendEditsFromSetFlags(add, "alert", name, given);
  },
});

export const alertAddCommand: Command = {
  ...addition,
  run: async (given, io, commands) => {
    const status = await addition.run(given, io, commands);
    if (status === ExitCode.done && !given.flags.has("dry-run")) {
      await testNewAlert(given.operands[0] ?? "", given, io);
    }
    return status;
  },
};

export const alertRemoveCommand: Command = defineEditCommand({
  name: "alert remove",
  operands: "NAME",
  summary: "Remove an alert",
  details: "hb config lists the alerts.",
  examples: [{ args: "ops", purpose: "Remove the alert ops" }],
  options: [],
  prepare: ({ operands: [name = ""] }) =>
    ok((text) =>
      hasAlert(text, name)
        ? unsetTomlValue(["alert", name])(text)
        : refuse(`there is no alert ${name}`)
    ),
});

const hasAlert = (text: string, name: string): boolean =>
  readTomlValue(text, ["alert", name]) !== undefined;

/** An address or a local user. A name with a dot is more likely a URL without its scheme. */
const RECIPIENT = /^([^/:@]+@[^/]+|[\w-]+)$/;

function destinationOf(words: readonly string[]): TomlTable | null {
  if (words.every((word) => RECIPIENT.test(word))) return { mail: [...words] };
  const [word = "", second] = words;
  if (second !== undefined) return null;
  if (/^https?:\/\//i.test(word)) return { webhook: word };
  return word.startsWith("/") ? { command: word } : null;
}
