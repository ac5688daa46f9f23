/**
 * The keys of the tables for external systems: [arbiter], [[ping]], [[alert]], [[run]] and
 * [compat].
 */
import { ALERT_KINDS } from "../../model/mod.ts";
import { type Decoded, list, optional, record, required, sensitive, withForm } from "./decode.ts";
import { boolean, choice, text, time } from "./values.ts";
import {
  absolutePath,
  commandWord,
  endpointUrl,
  hostAddress,
  objectName,
} from "./cluster_values.ts";
import {
  explainHeaderName,
  headerValue,
  mailAddress,
  userName,
  webhook,
} from "./integration_values.ts";

/**
 * Reads an etcd key. Only printable characters are allowed, so that an administrator can find the
 * key in etcd.
 */
const key = text(
  (value) =>
    /^[\x21-\x7e]{1,255}$/.test(value)
      ? null
      : "an etcd key must have 1 to 255 printable ASCII characters and no spaces",
  "string without spaces",
  "/hb/web",
);

const word = text(
  (value) => value !== "" && !value.includes("\0") ? null : "it must not be empty",
  "text",
  "hb",
);

export const ARBITER = {
  kind: required(
    choice(["etcd"]),
    'kind = "etcd"',
    'The type of arbiter. Only "etcd" is supported.',
  ),
  endpoints: required(
    list(endpointUrl),
    'endpoints = ["http://10.0.0.1:2379"]',
    "The etcd client URLs. If an endpoint does not respond, hb tries the next.",
  ),
  key: optional(
    key,
    null,
    "The etcd key that records which node has the arbiter's vote.",
    "/hb/CLUSTER_NAME",
  ),
  ttl: optional(
    withForm(time("2s", "1h"), { example: "10s" }),
    null,
    "The duration of the lease on the vote, in whole seconds. If the node with the vote " +
      "fails, other nodes must wait for the lease to expire.",
    "deadtime, but at least 5s",
  ),
  timeout: optional(
    withForm(time("50ms", "5m"), { example: "1s" }),
    null,
    "The timeout for each etcd request. It must be at most a quarter of ttl.",
    "a quarter of ttl",
  ),
  username: optional(
    word,
    null,
    "An etcd user with read and write access to KEY and KEY/turn. Requires password_file.",
  ),
  password_file: optional(
    withForm(absolutePath, { example: "/etc/hb/etcd-password" }),
    null,
    "A file that contains only the etcd user's password.",
  ),
  ca_file: optional(
    withForm(absolutePath, { example: "/etc/hb/etcd-ca.pem" }),
    null,
    "The PEM file with the CA certificate that verifies the etcd servers.",
    "the system's trusted CAs",
  ),
  cert_file: optional(
    withForm(absolutePath, { example: "/etc/hb/etcd.pem" }),
    null,
    "The PEM file with this node's client certificate, if etcd requires one. Requires key_file.",
  ),
  key_file: optional(
    withForm(absolutePath, { example: "/etc/hb/etcd.key" }),
    null,
    "The PEM file with the client certificate's private key.",
  ),
};

export const PING = {
  name: optional(
    withForm(objectName, { example: "router" }),
    null,
    "The ping node's name in the status and the log.",
    "its first address",
  ),
  address: optional(
    hostAddress,
    null,
    "The address to ping, typically a router on the client network.",
  ),
  addresses: optional(
    withForm(list(hostAddress), { example: ["192.168.1.253", "192.168.1.254"] }),
    null,
    "A group of addresses that counts as reachable if any of them replies. Use instead of " +
      "address.",
  ),
  interval: optional(
    withForm(time("100ms", "10m"), { example: "1s" }),
    null,
    "The interval between pings to each address.",
    "keepalive, but at least 1s",
  ),
  deadping: optional(
    time("200ms", "1h"),
    null,
    "The ping node counts as unreachable after this long without a reply. It must be more " +
      "than twice the interval.",
    "deadtime, but at least three intervals",
  ),
};

/**
 * The keys of [[alert]], which sends events to a program (compatible with Pacemaker's alert
 * agents), a webhook or email recipients.
 */
export const ALERT = {
  name: required(objectName, 'name = "mail"', "The alert's name in the log."),
  command: optional(
    withForm(absolutePath, { example: "/usr/local/bin/alert" }),
    null,
    "A program to run for each event. Pacemaker alert agents work unchanged.",
  ),
  webhook: sensitive(
    "webhook",
    optional(webhook, null, "A URL that receives each event as JSON in a POST request."),
  ),
  headers: sensitive(
    "secret",
    optional(
      withForm(record(headerValue, explainHeaderName), { example: { Authorization: "Bearer x7" } }),
      {},
      "Additional HTTP headers for the webhook. hb treats their values as secrets.",
    ),
  ),
  mail: optional(
    list(mailAddress),
    null,
    "The email addresses to notify through the local sendmail.",
  ),
  recipients: sensitive(
    "webhook",
    optional(
      withForm(list(word), { example: ["ops@example.org"] }),
      [],
      "hb runs the command once for each recipient, or just once if the list is empty.",
    ),
  ),
  on: optional(
    list(choice([...ALERT_KINDS])),
    [...ALERT_KINDS],
    'The events to send. "node" covers nodes that join or leave. "fencing" covers fencing ' +
      'results. "resource" covers resource operations, except probes and successful monitors.',
  ),
  timeout: optional(time("1s", "10m"), 30_000, "The timeout for each delivery."),
};

/** The keys of [[run]]: a program that hb keeps running on each node, like `respawn` in ha.cf. */
export const RUN = {
  name: optional(
    withForm(objectName, { example: "exporter" }),
    null,
    "The program's name in the status and the log.",
    "the program's file name",
  ),
  command: sensitive(
    "command",
    required(
      list(commandWord),
      'command = ["/usr/local/bin/watch-disk"]',
      "The program's absolute path, followed by its arguments.",
    ),
  ),
  user: required(
    userName,
    'user = "hacluster"',
    "The program runs as this user, with the user's groups.",
  ),
};

const line = text(
  (value) =>
    /^[^\s#]+$/.test(value)
      ? null
      : 'it must be a single haresources entry, e.g. "IPaddr::10.0.0.1/24/eth0"',
  "haresources entry",
  "IPaddr::10.0.0.1/24/eth0",
);

export const COMPAT = {
  heartbeat3: required(
    boolean,
    "heartbeat3 = true",
    "If true, this node uses the Heartbeat 3 protocol, which has no split-brain protection. " +
      "If false, it uses hb's protocol.",
  ),
  authkeys: optional(absolutePath, "/etc/ha.d/authkeys", "The path of Heartbeat's authkeys file."),
  legacy_failback: optional(
    boolean,
    false,
    "Set to true if the peer's ha.cf has `auto_failback legacy` or no auto_failback directive.",
  ),
  lines: sensitive(
    "agent",
    optional(
      withForm(record(line, () => null), { example: { web: "IPaddr::10.0.0.1/24/eth0" } }),
      {},
      "Maps a group to the first resource on its haresources line. Needed only if that entry " +
        "differs from the one that hb generates.",
    ),
  ),
};

export type ArbiterDraft = Decoded<typeof ARBITER>;
export type PingDraft = Decoded<typeof PING>;
export type RunDraft = Decoded<typeof RUN>;
export type CompatDraft = Decoded<typeof COMPAT>;
