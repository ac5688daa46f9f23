/** Validates real HTTP responses against the OpenAPI document. */
import { Ajv2020 } from "ajv/2020";
import { conditionOf } from "../../../../src/model/mod.ts";
import { assert, assertEquals } from "@std/assert";
import { createStatusHttpApp, type StatusDocument } from "../../../../src/views/status/mod.ts";
import { openApiDocument } from "../../../../src/views/status/http/openapi.ts";
import { CLONE_VIEWS, THREE_NODE_VIEWS } from "./clones.ts";
import { n1, reportOnNode, statusDocumentOf, unitViewOf, webResourcesOn } from "./documents.ts";
import { STATUS_WITH_FAILING_SAFEGUARDS } from "./guarded.ts";

interface Answers {
  readonly get: {
    readonly responses: Readonly<
      Record<string, { readonly content: Readonly<Record<string, { readonly schema?: object }>> }>
    >;
  };
}

const paths = openApiDocument("0")["paths"] as Readonly<Record<string, Answers>>;
const ajv = new Ajv2020({ allErrors: true, allowUnionTypes: true, formats: { "date-time": true } });

const DOCUMENTS: readonly StatusDocument[] = [
  statusDocumentOf(),
  statusDocumentOf({
    phase: "starting",
    coordinator: null,
    quorum: { held: false, votes: 1, of: 3, waitsFor: [n1] },
    units: [
      unitViewOf(webResourcesOn(reportOnNode(n1, "stopFailed")), {
        holder: null,
        blocked: "n1 has failed",
      }),
    ],
    conditions: [conditionOf("state_not_saved", "look here")],
  }),
  STATUS_WITH_FAILING_SAFEGUARDS,
  statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: CLONE_VIEWS }),
];

Deno.test("every response has a status, content type and schema that the OpenAPI document describes", async () => {
  const met = new Set<string>();
  for (const document of DOCUMENTS) {
    const app = createStatusHttpApp(() => document, [], () => new Blob([]).stream());
    for (const [path, { get }] of Object.entries(paths)) {
      for (const group of path.includes("{") ? ["web", "nowhere"] : [""]) {
        const answer = await app.request(path.replace("{group}", group));
        const body = await answer.text();
        const type = answer.headers.get("content-type")?.split(";")[0] ?? "";
        const described = get.responses[answer.status]?.content[type];
        assert(described !== undefined, `${path}: ${answer.status} ${type}`);
        met.add(`${path} ${answer.status}`);
        if (type !== "application/json") continue;
        const isFit = ajv.validate(described.schema ?? {}, JSON.parse(body));
        assertEquals([path, isFit, ajv.errors], [path, true, null]);
      }
    }
  }
  for (const seen of ["/active 200", "/active 503", "/active/{group} 404", "/health 503"]) {
    assert(met.has(seen), seen);
  }
});

Deno.test("the OpenAPI document describes exactly the paths that are served", () => {
  const { routes } = createStatusHttpApp(() => statusDocumentOf(), [], () => new Blob([]).stream());
  const answered = routes.filter(({ method }) => method === "GET")
    .map(({ path }) => path.replace(/:(\w+)/, "{$1}"));
  assertEquals([...new Set(answered)].toSorted(), Object.keys(paths).toSorted());
});
