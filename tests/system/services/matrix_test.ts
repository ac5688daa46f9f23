/**
 * `deno task services [SERVICE…]` takes real servers through `events.ts`, and prints the downtimes
 * for `tests/system/services/README.md`.
 */
import { assertEquals } from "@std/assert";
import { SERVICE_TITLES } from "../../../tools/test/suites.ts";
import { COMPOSE, PODMAN } from "./containers.ts";
import { BIND, UNBOUND } from "./dns.ts";
import { type EventName, EVENTS } from "./events.ts";
import { MARIADB } from "./mariadb.ts";
import { POSTFIX } from "./postfix.ts";
import { testService } from "./row.ts";
import { SAMBA } from "./samba.ts";
import type { Service } from "./service.ts";
import { APACHE, HAPROXY, NGINX } from "./web.ts";

const SERVICES: Readonly<Record<string, Service>> = {
  nginx: NGINX,
  haproxy: HAPROXY,
  apache: APACHE,
  bind: BIND,
  unbound: UNBOUND,
  postfix: POSTFIX,
  samba: SAMBA,
  mariadb: MARIADB,
  podman: PODMAN,
  compose: COMPOSE,
};

assertEquals(
  SERVICE_TITLES.toSorted(),
  Object.values(SERVICES).map(({ title }) => title).toSorted(),
  "The suite would omit a service",
);

const names = Object.keys(SERVICES);
const events = Object.keys(EVENTS) as EventName[];

const rows = (Deno.args.length > 0 ? Deno.args : names).map((name) => {
  const service = SERVICES[name];
  if (service === undefined) throw new Error(`Unknown service ${name}; use ${names.join(", ")}`);
  return { title: service.title, cells: testService(service, events) };
});

globalThis.addEventListener("unload", () => {
  const columns = ["set-up", ...events] as const;
  const print = (title: string, cells: readonly string[]): void =>
    console.log(title.padEnd(16) + cells.map((cell) => cell.padStart(12)).join(""));
  print("service", columns);
  for (const { title, cells } of rows) {
    if ("set-up" in cells) print(title, columns.map((one) => cells[one] ?? "not run"));
  }
  console.log("* The status warned until the administrator ran hb cleanup.");
});
