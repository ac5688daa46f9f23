/** Checks that each [[alert]] has a unique name and exactly one destination. */
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";

const DESTINATIONS = ["command", "webhook", "mail"] as const;

export const checkAlerts: ConfigValidationRule = (checking) => {
  const lines = new Map<string, number>();
  for (const { index, value: alert } of definedEntriesWithIndex(checking.draft.alert)) {
    const path = ["alert", index];
    const { name, command, webhook, mail, headers, recipients } = alert;
    if (name !== undefined) {
      checking.refuseDuplicate(
        lines,
        name,
        [...path, "name"],
        (line) =>
          `Cannot use name = "${name}": the [[alert]] on line ${line} already has that name`,
      );
    }
    checkDestination(checking, path, DESTINATIONS.filter((way) => alert[way] !== null));
    if (mail?.length === 0) {
      checking.error(
        [...path, "mail"],
        'Cannot use mail = []: add a recipient, e.g. mail = ["ops@example.org"]',
      );
    }
    checking.refuseRepeated([...path, "mail"], "send mail to", mail ?? []);
    if (webhook === null && Object.keys(headers ?? {}).length > 0) {
      checking.error([...path, "headers"], "Cannot use headers: this key requires webhook");
    }
    if (command === null && (recipients ?? []).length > 0) {
      checking.error(
        [...path, "recipients"],
        'Cannot use recipients: this key requires command; to send email, use mail = ["…"]',
      );
    }
  }
};

function checkDestination(
  checking: ConfigValidationContext,
  path: readonly (string | number)[],
  [first, second]: readonly string[],
): void {
  if (first === undefined) {
    checking.error(
      path,
      'Cannot use this [[alert]]: it has no destination; add command = "/PATH", webhook = ' +
        '"https://…" or mail = ["ops@example.org"]',
    );
  } else if (second !== undefined) {
    checking.error(
      [...path, second],
      `Cannot use ${second} together with ${first}: an [[alert]] accepts only one of ` +
        `${DESTINATIONS.join(", ")}; add a second [[alert]]`,
    );
  }
}
