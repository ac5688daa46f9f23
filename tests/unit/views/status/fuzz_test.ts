/** Fuzzes the control socket and the status port. No request may cause an internal error. */
import "../../../support/pure.ts";
import { assert } from "@std/assert";
import fc from "fast-check";
import { UNKNOWN_HTTP_CALLER } from "../../../../src/daemon/http/server.ts";
import { withPacemakerToolEndpoint } from "../../../../src/daemon/http/tool_endpoint.ts";
import { IMITATED_TOOL_NAMES } from "../../../../src/interop/tools/mod.ts";
import { createControlApp, createStatusHttpApp } from "../../../../src/views/status/mod.ts";
import { fuzzRuns, mutatedData, mutatedText, TRICKY_STRINGS } from "../../../support/fuzz.ts";
import { statusDocumentOf } from "./documents.ts";

const document = statusDocumentOf();
const submitted: unknown[] = [];
const control = createControlApp(() => document, (request) => {
  submitted.push(request);
  return Promise.resolve(null);
}, { config: () => "", clusterState: () => null, uid: null });
const status = createStatusHttpApp(() => document);
const tools = withPacemakerToolEndpoint(control.fetch, () => document);

const words = fc.oneof(
  fc.constantFrom(...TRICKY_STRINGS, "n1", "web", "vip", "x"),
  fc.string({ maxLength: 8 }),
);
const paths = fc.oneof(
  fc.constantFrom(
    ...new Set(control.routes.map(({ path }) => path).filter((path) => !path.includes("*"))),
    "/active/web",
    "/standby/vip",
    "/tool",
  ),
  words.map((word) => `/active/${encodeURIComponent(word.toWellFormed())}`),
  words.map((word) =>
    `/${word.toWellFormed().replace(/[\s#]/g, "")}?verbose=${
      encodeURIComponent(word.toWellFormed())
    }`
  ),
  mutatedText("/api/v1/status?verbose#x").map((path) => `/${path}`),
  fc.constantFrom(
    "/%",
    "/active/%",
    "/active/%ff%fe",
    "/active/%00",
    "//",
    "/./../etc",
    "/*",
    "/:group",
  ),
);

const BODIES = [
  { node: "n1" },
  { resource: "web", node: null },
  { on: true, node: "n1" },
  { node: "n1", name: "a", value: "1", scope: "forever" },
  { node: "n2", action: "off" },
  { name: "p", value: null },
];
const bodies = fc.oneof(
  fc.constantFrom(...BODIES).map((body) => JSON.stringify(body)),
  fc.constantFrom(...BODIES).chain((body) => mutatedData(body, ["n1", "web"])).map((body) =>
    JSON.stringify(body)
  ),
  fc.constantFrom(...BODIES).chain((body) => mutatedText(JSON.stringify(body))),
  fc.constantFrom("[".repeat(100_000), "", "null", "1", '"x"'),
);

const accept = fc.constantFrom("text/html", "*/*", "", ",,,;q=;", "text/html;q=9");
const type = fc.constantFrom(
  "application/json",
  "multipart/form-data; boundary=",
  "text/plain",
  ";;;",
);
const method = fc.constantFrom(
  "GET",
  "POST",
  "HEAD",
  "OPTIONS",
  "PUT",
  "DELETE",
  "PATCH",
  "QUERY",
  "x",
);
const orders = fc.constantFrom(
  ...control.routes.map(({ path }) => path).filter((path) => path.startsWith("/control/")),
);

const requests = fc.oneof(
  fc.record({ path: paths, method, accept, type, body: bodies }),
  fc.record({ path: orders, method: fc.constant("POST"), accept, type, body: bodies }),
);

/** Builds the request, or returns null if its URL is invalid. */
function requestOf({ path, method, accept, type, body }: {
  readonly path: string;
  readonly method: string;
  readonly accept: string;
  readonly type: string;
  readonly body: string;
}): Request | null {
  const url = `http://hb${path}`;
  if (!URL.canParse(url)) return null;
  const headers = { accept, "content-type": type };
  const hasBody = method !== "GET" && method !== "HEAD";
  return new Request(url, hasBody ? { method, headers, body } : { method, headers });
}

Deno.test("no method, path or body causes an internal server error", async () => {
  await fc.assert(
    fc.property(requests, async (request) => {
      for (const answer of [control.fetch, status.fetch, tools]) {
        const asked = requestOf(request);
        if (asked === null) return;
        const given = await answer(asked, UNKNOWN_HTTP_CALLER);
        const text = await given.text();
        assert(given.status < 500 || given.status === 503, `${given.status} ${text}`);
      }
    }),
    fuzzRuns(500),
  );
  assert(submitted.length > 0, "no request reached the engine");
});

const ARGUMENTS = [
  "-Q",
  "-n",
  "-N",
  "-v",
  "-D",
  "-G",
  "--query",
  "--name",
  "--update",
  "--delete",
  "-l",
  "reboot",
  "forever",
  "-t",
  "-r",
  "-1",
  "-X",
  "--as-xml",
  "-A",
  "-o",
  "--locate",
  "--resource",
  "-W",
  "-U",
  "--lifetime",
  "-p",
  "-i",
  "-q",
];

Deno.test("the daemon's endpoint for Pacemaker tools returns 200 or 404 for any tool name and arguments", async () => {
  const calls = fc.tuple(
    fc.oneof(fc.constantFrom(...IMITATED_TOOL_NAMES), words),
    fc.constantFrom("n1", "", "constructor"),
    fc.constantFrom("vip", "", "toString"),
    fc.array(
      fc.oneof(
        fc.constantFrom(...ARGUMENTS),
        words,
        words.map((word) => `--${word}`),
        words.map((word) => `-${word}`),
      ),
      { maxLength: 6 },
    ),
  );
  await fc.assert(
    fc.property(calls, async ([name, node, instance, args]) => {
      const body = [name, node, instance, ...args].join("\0");
      const given = await tools(
        new Request("http://hb/tool", { method: "POST", body }),
        UNKNOWN_HTTP_CALLER,
      );
      assert([200, 404].includes(given.status), await given.text());
    }),
    fuzzRuns(1000),
  );
});
