/**
 * The routes for operator requests. They exist only on the Unix socket, whose mode controls access.
 */
import * as v from "valibot";
import {
  BAN_SCOPE,
  type ClusterState,
  FENCE_ACTION,
  NAME,
  type NodeName,
  nodeName,
  resourceId,
  unitName,
} from "../../../model/mod.ts";
import type { Request } from "../../../engine/node/mod.ts";
import { answerJson, type Source, type StatusApp, statusApp } from "./app.ts";

/** Null or a warning if the engine accepted the request, else the reason for the refusal. */
export type Reply = string | null | { readonly warning: string };

/** Passes a request to the engine. `by` is the user who sent it, if known. */
export type Submit = (request: Request, by: string | null) => Promise<Reply>;

export const CONFIG_PATH = "/control/config";
export const CHANGE_PATH = "/control/change-config";
/**
 * Makes the daemon update the failover readiness before it replies. Polling commands do not use it.
 */
export const CURRENT_STATUS_PATH = "/api/v1/status?failover=current";
export const PICTURE_PATH = "/control/picture";

/** Daemon state that only the control socket exposes, because it contains secrets. */
export interface Inside {
  /** The text of the active configuration. */
  readonly config: () => string;
  /** The text of the loaded revision. It differs from `config` while a quorum change is pending. */
  readonly loaded?: () => string;
  /** The planner's input. Null if this node does not plan. */
  readonly picture: () => ClusterState | null;
  /** The daemon's user ID, which is root except in tests. */
  readonly uid: number | null;
}

/** True for root and for the daemon's own user. An unknown caller is not privileged. */
export const isPrivileged = (caller: number | null, owner: number | null): boolean =>
  caller !== null && (caller === 0 || caller === owner);

/**
 * Parses the JSON body of one route into a request. The engine checks that the names in it exist.
 */
interface Order {
  readonly form: string;
  /**
   * Restricts the route to root and the daemon's user, because it determines commands that the
   * daemon runs.
   */
  readonly isOwn?: true;
  /** Returns null if the body does not match the schema. */
  readonly read: (body: unknown) => Request | null;
}

const order = <Entries extends v.ObjectEntries>(
  form: string,
  entries: Entries,
  ask: (asked: v.InferOutput<v.StrictObjectSchema<Entries, undefined>>) => Request,
): Order => ({
  form,
  read: (body) => {
    const asked = v.safeParse(v.strictObject(entries), body);
    return asked.success ? ask(asked.output) : null;
  },
});

const Node = v.pipe(v.string(), v.transform(nodeName));
const AnyNode = v.optional(v.nullable(Node), null);
const AnyResource = v.optional(v.nullable(v.pipe(v.string(), v.transform(resourceId))), null);
const Value = v.nullable(v.string());
const Flag = v.optional(v.boolean(), false);
const BanId = v.optional(Value, null);
const Force = v.optional(v.boolean());
const FromAgent = v.optional(v.boolean());
/** The duration of a runtime setting, at most a year. */
const Lasts = v.optional(
  v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(366 * 86_400_000)),
);

const ofNode = (ask: (node: NodeName) => Request): Order =>
  order('{"node": "NODE"}', { node: Node }, ({ node }) => ask(node));

/** A route whose body names a resource, group or clone. */
const ofNamed = (ask: (name: string) => Request): Order =>
  order('{"resource": "RESOURCE"}', { resource: v.string() }, ({ resource }) => ask(resource));

const ofFile = (kind: "giveFile" | "applyFile"): Order => ({
  ...order('{"text": "CONTENTS OF cluster.toml"}', { text: v.string() }, ({ text }) => ({
    kind,
    text,
  })),
  isOwn: true,
});

const ORDERS: Readonly<Record<string, Order>> = {
  "/control/standby": order(
    '{"node": "NODE", "lasts": MILLISECONDS (optional)}',
    { node: Node, lasts: Lasts, force: Force },
    (asked) => ({ kind: "standby", on: true, ...asked }),
  ),
  "/control/online": ofNode((node) => ({ kind: "standby", node, on: false })),
  "/control/move": order(
    '{"resource": "RESOURCE", "node": "NODE" or null}',
    { resource: v.pipe(v.string(), v.transform(unitName)), node: AnyNode, force: Force },
    ({ resource: unit, node: to, ...rest }) => ({ kind: "move", unit, to, ...rest }),
  ),
  "/control/ban": order(
    '{"resource": "RESOURCE", "nodes": ["NODE"], and optionally "except": true, ' +
      '"promoted": true, "id": "ID", "lasts": MILLISECONDS (at most a year)}',
    {
      resource: v.string(),
      nodes: v.pipe(v.array(Node), v.minLength(1)),
      except: Flag,
      promoted: Flag,
      legacyRole: BAN_SCOPE.entries.legacyRole,
      id: BanId,
      lasts: Lasts,
      replaces: v.optional(v.nullable(BAN_SCOPE)),
      force: Force,
      validateOnly: v.optional(v.boolean()),
    },
    ({ resource: name, ...asked }) => ({ kind: "ban", name, ...asked }),
  ),
  "/control/clear": order(
    '{"resource": "RESOURCE", and optionally "node": "NODE", "promoted": true, "id": "ID"}',
    {
      resource: v.string(),
      node: AnyNode,
      promoted: Flag,
      id: BanId,
      stage: v.optional(v.picklist(["announce", "commit"])),
    },
    ({ resource: name, ...asked }) => ({ kind: "clear", name, ...asked }),
  ),
  "/control/check-quorum": order("{}", {}, () => ({ kind: "checkQuorum" })),
  "/control/verify-readiness": order("{}", {}, () => ({ kind: "verifyReadiness" })),
  "/control/start": ofNamed((name) => ({ kind: "target", name, role: "started" })),
  "/control/stop": ofNamed((name) => ({ kind: "target", name, role: "stopped" })),
  "/control/restart": ofNamed((name) => ({ kind: "restart", name })),
  "/control/manage": ofNamed((name) => ({ kind: "manage", name, on: true })),
  "/control/unmanage": ofNamed((name) => ({ kind: "manage", name, on: false })),
  "/control/maintenance": order(
    '{"on": true or false, "node": "NODE" or null, "lasts": MILLISECONDS (optional)}',
    { on: v.boolean(), node: AnyNode, lasts: Lasts },
    (asked) => ({ kind: "maintenance", ...asked }),
  ),
  "/control/cleanup": order(
    '{"resource": "RESOURCE" or null, "node": "NODE" or null}',
    { resource: AnyResource, node: AnyNode },
    (asked) => ({ kind: "cleanup", ...asked }),
  ),
  "/control/acknowledge": order(
    '{"resource": "RESOURCE" or null}',
    { resource: AnyResource },
    ({ resource: unit }) => ({ kind: "acknowledge", unit }),
  ),
  "/control/attribute": order(
    '{"node": "NODE", "name": "NAME", "value": "VALUE" or null, ' +
      '"scope": "reboot", "forever" or "utilization", "delay": MILLISECONDS (optional)}',
    {
      node: Node,
      name: v.string(),
      value: Value,
      scope: v.picklist(["reboot", "forever", "utilization"]),
      delay: v.optional(v.pipe(v.number(), v.safeInteger(), v.minValue(0))),
      fromAgent: FromAgent,
    },
    (asked) => ({ kind: "attribute", ...asked }),
  ),
  "/control/fence": order(
    '{"node": "NODE", "action": "off", "reboot" or "on"}',
    { node: Node, action: FENCE_ACTION },
    (asked) => ({ kind: "fence", ...asked }),
  ),
  "/control/fence-confirm": ofNode((node) => ({ kind: "fenceConfirm", node })),
  "/control/override-quorum": order(
    '{"nodes": ["NODE"]}',
    { nodes: v.pipe(v.array(Node), v.minLength(1)) },
    (asked) => ({ kind: "overrideQuorum", ...asked }),
  ),
  [CHANGE_PATH]: {
    ...order(
      '{"id": "UNIQUE ID", "text": "CONTENTS OF cluster.toml", "base": "HASH", "what": "SUMMARY"}',
      {
        id: NAME,
        text: v.string(),
        base: NAME,
        what: v.string(),
        login: v.optional(Value, null),
        force: v.optional(v.boolean(), false),
        withoutQuorum: v.optional(v.boolean(), false),
        forceChecks: v.optional(v.boolean()),
        dryRun: v.optional(v.boolean()),
      },
      (asked) => ({ kind: "changeConfig", ...asked }),
    ),
    isOwn: true,
  },
  "/control/give-file": ofFile("giveFile"),
  "/control/apply-file": ofFile("applyFile"),
  "/control/property": order(
    '{"name": "NAME", "value": "VALUE" or null}',
    { name: v.string(), value: Value, fromAgent: FromAgent },
    (asked) => ({ kind: "property", ...asked }),
  ),
};

/**
 * Creates the control socket's routes, which include those of `statusApp`. `GET /control/config`
 * returns the active configuration and `GET /control/picture` the planner's input, both with
 * secrets.
 *
 * `POST /control/…` accepts a JSON request. The status is 200 if it was accepted (it takes effect
 * later), 400 for an invalid body, 403 for an unprivileged caller, and 409 if the engine refuses.
 * `problem` has the reason. An accepted request may have a `warning`.
 */
export function controlApp(source: Source, submit: Submit, inside: Inside): StatusApp {
  const app = statusApp(source, Object.keys(ORDERS));
  app.get(
    CONFIG_PATH,
    (context) => answerJson(context, { inForce: inside.config(), loaded: inside.loaded?.() }),
  );
  app.get(PICTURE_PATH, (context) => answerJson(context, { picture: inside.picture() }));
  for (const [path, { form, isOwn = false, read }] of Object.entries(ORDERS)) {
    app.post(path, async (context) => {
      const { by = null, uid = null } = context.env ?? {};
      if (isOwn && !isPrivileged(uid, inside.uid)) {
        const problem =
          "only root may change the configuration, because it specifies commands that run as root";
        return answerJson(context, { problem }, 403);
      }
      const request = read(await context.req.json().catch(() => undefined));
      if (request === null) {
        return answerJson(context, { problem: `the body must be JSON of the form ${form}` }, 400);
      }
      const reply = await submit(request, by);
      return typeof reply === "string"
        ? answerJson(context, { problem: reply }, 409)
        : answerJson(context, { problem: null, ...reply });
    });
  }
  return app;
}
