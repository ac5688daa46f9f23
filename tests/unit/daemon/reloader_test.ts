import { assertEquals } from "@std/assert";
import { ConfigReloader } from "../../../src/daemon/core/reloader.ts";
import type { Logger } from "../../../src/daemon/log/log.ts";

const ignore = (): void => {};
const LOGGER: Logger = {
  ...{ debug: ignore, info: ignore, warning: ignore, error: ignore },
  ...{ reopen: ignore, close: ignore, idle: () => Promise.resolve() },
};

Deno.test("reloading the daemon checks for an upgraded hb executable, but hb apply does not", async () => {
  const directory = await Deno.makeTempDir();
  try {
    let upgrades = 0;
    const reloader = new ConfigReloader(
      { config: `${directory}/cluster.toml`, version: "1" },
      directory,
      {
        logger: () => LOGGER,
        upgrade: () => {
          upgrades += 1;
          return Promise.resolve(null);
        },
        load: () => Promise.resolve(null),
      },
    );
    await reloader.apply();
    assertEquals(upgrades, 0);
    await reloader.reload();
    assertEquals(upgrades, 1);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
