/**
 * The OpenAPI 3.1 description of the HTTP API, served at `/api/v1/openapi.json`.
 *
 * It describes the fields that most scripts need. Every released field is stable, whether or not it
 * is described here: `tests/contracts/public_surface` lists them all.
 */
import { SEVERITIES } from "../../../model/mod.ts";
import type { NodeStatus } from "../../../engine/node/mod.ts";

/** The format version of the JSON status. Added fields do not change it. */
export const STATUS_FORMAT_VERSION = 1;

type Schema = Readonly<Record<string, unknown>>;

const text = (description: string, more: Schema = {}): Schema => ({
  type: "string",
  description,
  ...more,
});
const number = (description: string): Schema => ({ type: "number", description });
const yes = (description: string): Schema => ({ type: "boolean", description });
const orNull = (schema: Schema): Schema => ({ ...schema, type: [schema["type"], "null"] });
const list = (items: Schema, description = ""): Schema => ({
  type: "array",
  items,
  ...description === "" ? {} : { description },
});

/** An object schema that requires all of these properties and allows others. */
const fields = (properties: Readonly<Record<string, Schema>>): Schema => ({
  type: "object",
  required: Object.keys(properties),
  properties,
});

const STANDINGS: readonly NodeStatus[] = [
  "online",
  "standby",
  "maintenance",
  "pending",
  "unclean",
  "offline",
];

const MADE = fields({
  at: text("Time at which the response was generated", { format: "date-time" }),
  by: text("Node that generated the response"),
});

const NODE = fields({
  name: text("Node name, as printed by uname -n"),
  standing: text("Membership state of the node", { enum: STANDINGS }),
  standby: yes("True if the node is in standby"),
  maintenance: yes("True if the node is in maintenance mode"),
  votes: number("Number of quorum votes"),
});

const ON_NODE = fields({
  node: text("Node that reported this state"),
  state: text("Resource state: started, stopped, failed, stopFailed or another value"),
  promoted: yes("True if the resource is promoted on the node"),
  failcount: number("Fail count; 1000000 means INFINITY"),
});

const RESOURCE = fields({
  id: text("Resource name, with the suffix :N for an instance of a globally unique clone"),
  managed: yes("False if hb does not start or stop the resource"),
  on: list(ON_NODE, "State of the resource on each node"),
});

const UNIT = fields({
  name: text("Name of a group, clone or standalone resource"),
  holder: orNull(text("First active node, or null if there is none")),
  holders: list(text("Node name"), "All nodes on which the resource, group or clone is active"),
  blocked: orNull(text("Reason why the resource, group or clone is blocked, or null")),
  resources: list(RESOURCE),
});

const STATUS = fields({
  format: { const: STATUS_FORMAT_VERSION, description: "Format version of the documented fields" },
  made: MADE,
  version: text("The version of hb"),
  nagios: fields({
    code: { enum: [0, 1, 2, 3], description: "OK, WARNING, CRITICAL, UNKNOWN" },
    line: text("Output of hb status --nagios"),
  }),
  warnings: list(
    fields({
      severity: text("Severity; the most severe warnings come first", { enum: SEVERITIES }),
      text: text("Human-readable message; the wording may change"),
      code: text("Stable name of the condition; later versions add codes"),
      node: orNull(text("Node that the condition is about, or null")),
      resource: orNull(text("Resource, group or clone that the condition is about, or null")),
      remedy: text("General remedy for this code; the wording may change"),
    }),
  ),
  snapshot: fields({
    cluster: text("Cluster name"),
    node: text("Node that reports this status"),
    coordinator: orNull(text("Current DC, or null if none is known")),
    maintenance: yes("True if the cluster is in maintenance mode"),
    quorum: fields({
      held: yes("True if this partition has quorum"),
      votes: number("Votes in this partition"),
      of: number("Votes in the whole cluster"),
    }),
    nodes: list(NODE),
    units: list(UNIT),
  }),
});

const EVENTS = fields({
  made: MADE,
  events: list(
    fields({
      at: text("Time of the event", { format: "date-time" }),
      level: text("Log level", { enum: ["debug", "info", "warning", "error"] }),
      text: text("Human-readable message; the wording may change"),
      event: fields({ kind: text("Event type") }),
    }),
    "Oldest first",
  ),
});

const answer = (
  description: string,
  type: string,
  schema: Schema = { type: "string" },
): Schema => ({
  description,
  content: { [type]: { schema } },
});

const json = (summary: string, schema: Schema): Schema => ({
  get: { summary, responses: { 200: answer(summary, "application/json", schema) } },
});

const GROUP = {
  name: "group",
  in: "path",
  required: true,
  schema: { type: "string" },
  description: "Name of a group, clone or standalone resource",
};

/**
 * Builds the OpenAPI description of a health endpoint, which needs no token and reports its result
 * in the HTTP status code.
 */
const probe = (when: string, ofGroup = false): Schema => ({
  get: {
    summary: `Returns 200 ${when}, otherwise 503`,
    security: [],
    ...ofGroup ? { parameters: [GROUP] } : {},
    responses: {
      200: answer("Yes", "text/plain"),
      503: answer("The check failed; the body gives the reason", "text/plain"),
      ...ofGroup ? { 404: answer("Unknown group or resource", "text/plain") } : {},
    },
  },
});

const HOLDS = "if this node runs the named group, or any group if none is named";
const STANDS_BY = "if this node is healthy, passive and able to take over";

const PAGE: Schema = {
  get: {
    summary: "Human-readable cluster status",
    responses: {
      200: {
        description: "The status page for browsers, otherwise the output of hb status",
        content: { "text/plain": {}, "text/html": {} },
      },
    },
  },
};

const PATHS: Readonly<Record<string, Schema>> = {
  "/": PAGE,
  "/status": PAGE,
  "/api/v1/status": json("Full cluster status, as printed by hb status --json", STATUS),
  "/api/v1/events": json("Recent events", EVENTS),
  "/api/v1/version": json(
    "The version of hb",
    fields({ made: MADE, version: text("Version number, such as 1.2.3") }),
  ),
  "/api/v1/stream": {
    get: {
      summary:
        "Live updates for the status page: a status event after a change, otherwise an alive " +
        "event",
      responses: { 200: answer("Server-sent events", "text/event-stream") },
    },
  },
  "/api/v1/openapi.json": json("This OpenAPI document", { type: "object" }),
  "/metrics": {
    get: {
      summary: "Prometheus metrics",
      parameters: [{
        name: "names",
        in: "query",
        schema: { enum: ["hb", "ha_cluster"] },
        description: "Set to ha_cluster to use the metric names of ha_cluster_exporter",
      }],
      responses: { 200: answer("Prometheus text format, version 0.0.4", "text/plain") },
    },
  },
  "/livez": probe("if the main loop has run within deadtime"),
  "/readyz": probe("if this node has joined, has a link up, and is not in standby or maintenance"),
  "/health": probe("if this node is a member and has no failed resources"),
  "/cluster": probe("if this partition has quorum and runs at least one resource or group"),
  "/active": probe(HOLDS),
  "/active/{group}": probe(HOLDS, true),
  "/standby": probe(STANDS_BY),
  "/standby/{group}": probe(STANDS_BY, true),
};

/** Builds the OpenAPI document for this version of hb. */
export const openApiDocument = (version: string): Schema => ({
  openapi: "3.1.0",
  info: {
    title: "hb",
    version,
    description:
      "Read-only API. Released fields are not removed or renamed, including those that are not " +
      "described here. Any version may add fields and values.",
  },
  security: [{ bearer: [] }, { password: [] }, {}],
  components: {
    securitySchemes: {
      bearer: {
        type: "http",
        scheme: "bearer",
        description: "The token from token_file in [status]",
      },
      password: {
        type: "http",
        scheme: "basic",
        description: "The token as the password, with any user name",
      },
    },
  },
  paths: PATHS,
});
