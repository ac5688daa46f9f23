import { assertEquals, assertMatch } from "@std/assert";
import {
  createStatusHttpApp,
  nagiosResultOf,
  type StatusDocument,
} from "../../../../src/views/status/mod.ts";
import { statusDocumentOf, statusTextOf } from "./documents.ts";

const DAY = 86_400_000;

function withCertificate(lifetimeInDays: number, daysLeft: number): StatusDocument {
  const document = statusDocumentOf({});
  const notAfter = document.madeAt + daysLeft * DAY;
  const certificate = { notBefore: notAfter - lifetimeInDays * DAY, notAfter };
  const check = { name: "https://shop/", state: "passing", detail: "", certificate } as const;
  const units = document.snapshot.units.map((unit) => ({
    ...unit,
    resources: unit.resources.map((resource) => ({
      ...resource,
      on: resource.on.map((on) => on.state === "started" ? { ...on, check } : on),
    })),
  }));
  return { ...document, snapshot: { ...document.snapshot, units } };
}

Deno.test("a certificate causes a warning in its last 14 days, or the last quarter of a short lifetime", () => {
  const cases = [[90, 15, 0], [90, 13, 1], [6, 2, 0], [6, 1, 1]] as const;
  for (const [lifetime, left, code] of cases) {
    assertEquals(
      nagiosResultOf(withCertificate(lifetime, left)).code,
      code,
      `${left} of ${lifetime} days`,
    );
  }
});

Deno.test("a certificate's expiry appears in the status and the metrics", async () => {
  const document = withCertificate(90, 3);
  assertMatch(
    statusTextOf(document),
    /Certificate expires soon: https:\/\/shop\/ of \S+ on \S+ has 3d 0h/,
  );
  const metrics = await (await createStatusHttpApp(() => document).request("/metrics")).text();
  const value = /^hb_certificate_expiry_timestamp_seconds\{.*\} (.*)/m.exec(metrics)?.[1];
  assertEquals(Number(value), (document.madeAt + 3 * DAY) / 1000);
});
