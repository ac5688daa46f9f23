import { assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  ConfigDigests,
  formatConfigAsToml,
  formatConfigProblem,
  parseConfig,
} from "../../../src/config/mod.ts";
import { arbitraryConfig } from "./arbitrary_config.ts";

const DIGESTS = new ConfigDigests([{ id: "test", secret: new Uint8Array(32) }]);

Deno.test("formatConfigAsToml and parseConfig round-trip", async () => {
  await fc.assert(fc.property(arbitraryConfig, (config) => {
    const { config: again, problems } = parseConfig(formatConfigAsToml(config), "printed.toml");
    const errors = problems.filter(({ severity }) => severity === "error").map(formatConfigProblem);
    assertEquals(errors, []);
    assertEquals(again, config);
  }));
});

Deno.test("the configuration digest does not depend on the order of keys, and is unchanged after printing and parsing", async () => {
  await fc.assert(fc.property(arbitraryConfig, (config) => {
    const turned = Object.fromEntries(Object.entries(config).reverse()) as unknown as typeof config;
    assertEquals(DIGESTS.ofConfig(turned), DIGESTS.ofConfig(config));
    const { config: again } = parseConfig(formatConfigAsToml(config), "printed.toml");
    assertEquals(again && DIGESTS.ofConfig(again), DIGESTS.ofConfig(config));
  }));
});
