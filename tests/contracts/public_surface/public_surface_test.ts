/**
 * Checks that hb keeps its public commands, options, keys, routes, metrics and JSON fields, so that
 * programs written against a release keep working. `public_surface.txt` lists them. Running the
 * test with `-- --rewrite` adds new entries to that file, but never removes one.
 */
import { assertEquals } from "@std/assert";
import { ExitCode } from "../../../src/cli/exit_code.ts";
import { allCommands } from "../../../src/cli/mod.ts";
import { ConfigHistory } from "../../../src/daemon/state/config_history.ts";
import { buildConfigKeyReference } from "../../../src/config/mod.ts";
import { IMITATED_TOOL_NAMES } from "../../../src/interop/tools/mod.ts";
import {
  addConfigRevisionRoutes,
  addEventRoutes,
  createControlApp,
  createStatusHttpApp,
  type EventHistoryFetchers,
  type StatusDocument,
} from "../../../src/views/status/mod.ts";
import { CLONE_VIEWS } from "../../unit/views/status/clones.ts";
import { ALL_METRICS } from "../../unit/views/status/all_metrics.ts";
import { jsonFields } from "./json_fields.ts";

const LIST = new URL("public_surface.txt", import.meta.url);

const document = (): StatusDocument => ({
  ...ALL_METRICS,
  snapshot: { ...ALL_METRICS.snapshot, units: [...ALL_METRICS.snapshot.units, ...CLONE_VIEWS] },
});

const commands = async () =>
  (await allCommands()).flatMap(({ name: command, options }) => [
    `command ${command}`,
    ...options.flatMap(({ name, letter, value }) =>
      [`--${name}`, ...letter ? [`-${letter}`] : []]
        .map((spelling) => `option ${command} ${spelling}${value ? " VALUE" : ""}`)
    ),
  ]);

const keys = () =>
  buildConfigKeyReference().flatMap(({ header, keys }) =>
    keys.map(({ key, usual }) => `key ${header} ${key}${usual?.isValue ? ` = ${usual.text}` : ""}`)
  );

function routes() {
  const inside = { config: () => "", clusterState: () => null, uid: 0 };
  const app = createControlApp(document, () => Promise.resolve(null), inside);
  addConfigRevisionRoutes(app, new ConfigHistory("", "", () => {}), 0);
  addEventRoutes(app, {} as EventHistoryFetchers);
  return app.routes
    .flatMap(({ method, path }) => method === "ALL" ? [] : `route ${method} ${path}`);
}

async function metrics(query: string) {
  const text = await (await createStatusHttpApp(document).request(`/metrics${query}`)).text();
  return text.split("\n").flatMap((line) => {
    if (line.startsWith("# TYPE ")) return line.replace("# TYPE", "metric");
    const name = /^\w+/.exec(line)?.[0];
    return name ? [...line.matchAll(/(\w+)="/g)].map(([, label]) => `label ${name} ${label}`) : [];
  });
}

Deno.test("public_surface.txt lists exactly hb's current commands, options, keys, routes, metrics and JSON fields", async () => {
  const current = new Set([
    ...await commands(),
    ...Object.entries(ExitCode).map(([name, code]) => `exit ${code} ${name}`),
    ...IMITATED_TOOL_NAMES.map((name) => `tool ${name}`),
    ...keys(),
    ...routes(),
    ...await metrics(""),
    ...await metrics("?names=ha_cluster"),
    ...jsonFields(),
  ]);
  const listed = new Set((await Deno.readTextFile(LIST)).split("\n").filter(Boolean));
  assertEquals([...listed.difference(current)], [], "removed from the public surface");
  if (Deno.args.includes("--rewrite")) {
    return await Deno.writeTextFile(LIST, `${[...current].toSorted().join("\n")}\n`);
  }
  assertEquals([...current.difference(listed)], [], "not listed yet; see --rewrite");
});
