/**
 * Runs Pacemaker's tools inside the daemon, for requests on the control socket.
 *
 *     request    POST /tool, with the body
 *                NAME \0 HB_NODE \0 OCF_RESOURCE_INSTANCE \0 ARGUMENT \0 …
 *     response   the exit status, then each line of output, prefixed with `1` for standard
 *                output or `2` for standard error
 *
 * The format is simple enough for a few lines of Perl (`agent/tools.ts`).
 */
import * as v from "valibot";
import {
  REFUSED_PACEMAKER_COMMAND_SCHEMA,
  type RefusedPacemakerCommand,
} from "../../engine/executor/mod.ts";
import {
  didToolCallFailWithMessage,
  FAILED_TOOL_CALL_URL_PATH,
  runImitatedTool,
} from "../../interop/tools/mod.ts";
import { escapeUnprintable, ok } from "../../base/mod.ts";
import { asResourceId } from "../../model/mod.ts";
import { AGENT_CALL_QUERY_STRING, type StatusDocument } from "../../views/status/mod.ts";
import { type HttpCaller, type HttpHandler, UNKNOWN_HTTP_CALLER } from "./server.ts";

const PATH = "/tool";

/**
 * Wraps `handler` so that it also serves the requests to run Pacemaker's tools inside the daemon.
 */
export const withPacemakerToolEndpoint =
  (
    handler: HttpHandler,
    document: () => StatusDocument,
    refused: (call: RefusedPacemakerCommand) => void = () => {},
  ): HttpHandler =>
  (request, caller) => {
    if (request.method !== "POST") return handler(request, caller);
    const { pathname, search } = new URL(request.url);
    if (pathname === PATH) return answerTool(request, caller, handler, document, refused);
    if (pathname === FAILED_TOOL_CALL_URL_PATH) return acceptRefusal(request, refused);
    return handler(request, search === AGENT_CALL_QUERY_STRING ? asAgent(caller) : caller);
  };

/**
 * Returns the caller to record for a request that claims to come from a resource agent. Root
 * becomes anonymous, so that an agent's changes are not logged as an administrator's commands.
 * Other users keep their identity.
 */
const asAgent = (caller: HttpCaller): HttpCaller => caller.uid === 0 ? UNKNOWN_HTTP_CALLER : caller;

async function acceptRefusal(
  request: Request,
  refused: (call: RefusedPacemakerCommand) => void,
): Promise<Response> {
  const call = v.safeParse(
    REFUSED_PACEMAKER_COMMAND_SCHEMA,
    await request.json().catch(() => null),
  );
  if (!call.success) return Response.json({ problem: "the report is malformed" }, { status: 400 });
  refused(call.output);
  return Response.json({ problem: null });
}

async function answerTool(
  request: Request,
  caller: HttpCaller,
  handler: HttpHandler,
  document: () => StatusDocument,
  refused: (call: RefusedPacemakerCommand) => void,
): Promise<Response> {
  const [name = "", node = "", instance = "", ...args] = (await request.text()).split("\0");
  const by = instance === "" ? caller : asAgent(caller);
  const query = instance === "" ? "" : AGENT_CALL_QUERY_STRING;
  const environment = new Map([["HB_NODE", node], ["OCF_RESOURCE_INSTANCE", instance]]);
  const outputLines: string[] = [];
  const writerFor = (to: "1" | "2") => (line: string) => void outputLines.push(`${to}${line}\n`);
  const outcome = await runImitatedTool(name, args, {
    print: writerFor("1"),
    printError: writerFor("2"),
    environment: (variable) => environment.get(variable) || undefined,
    status: () => Promise.resolve(ok(document())),
    config: null,
    ask: (path, body) => ask(path + query, body, by, handler),
    watched: false,
  });
  const errors = outputLines.filter((line) => line.startsWith("2")).map((line) =>
    line.slice(1, -1)
  );
  if (
    instance !== "" && typeof outcome === "number" && didToolCallFailWithMessage(outcome, errors)
  ) {
    refused({
      resource: asResourceId(instance),
      command: [name, ...args],
      status: outcome,
      errors,
    });
  }
  // Respond with 404 if the tool needs the hb CLI and cannot run inside the daemon. The client
  // script (`agent/tools.ts`) then runs the hb executable instead.
  return typeof outcome === "number"
    ? new Response(`${outcome}\n${outputLines.join("")}`)
    : new Response(`the daemon does not implement the command ${escapeUnprintable(name)}\n`, {
      status: 404,
    });
}

/**
 * Sends a POST request to the daemon's HTTP handler on behalf of an emulated Pacemaker tool.
 * Returns null on success, or an error message.
 */
async function ask(
  path: string,
  body: unknown,
  caller: HttpCaller,
  handler: HttpHandler,
): Promise<string | null> {
  const request = new Request(`http://hb${path}`, { method: "POST", body: JSON.stringify(body) });
  const answer = await handler(request, caller);
  if (answer.ok) return null;
  const { problem } = await answer.json() as { readonly problem?: string };
  return problem ?? `the daemon returned HTTP status ${answer.status}`;
}
