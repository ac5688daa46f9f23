/** Recognizes the mail servers among the resources, because `mail` alerts depend on them. */
import type { ResourceConfig } from "./resource_config.ts";

/** The systemd units, init scripts and agents of the servers that deliver sendmail's queue. */
const MAIL_SERVERS: readonly string[] = [
  "postfix",
  "exim",
  "exim4",
  "sendmail",
  "opensmtpd",
];

/** Debian runs the default Postfix as `postfix@-`. Other instances have their own queues. */
export const isMailServer = ({ agent }: Pick<ResourceConfig, "agent">): boolean =>
  MAIL_SERVERS.includes(agent.type.replace(/(@-)?(\.service)?$/, ""));
