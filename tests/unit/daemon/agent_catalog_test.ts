/** Tests that a slow or failing meta-data action never silently shortens an agent's timeouts. */
import { assertEquals, assertMatch } from "@std/assert";
import { actionTimeoutOf, type AgentTraitsMap } from "../../../src/engine/executor/mod.ts";
import { AgentTraitsCache } from "../../../src/daemon/agent/metadata.ts";
import { HOST, resource } from "../engine/executor/agents.ts";

const SLOW = resource("ocf:test:slow");

const AGENT = `#!/bin/sh
while [ -e $OCF_ROOT/hangs ]; do sleep 0.02; done
[ ! -e $OCF_ROOT/fails ] || exit 1
echo '<resource-agent name="slow"><parameters><parameter name="p"/></parameters><actions>
<action name="start" timeout="90s"/><action name="reload"/></actions></resource-agent>'
`;

const startTimeout = (agents: AgentTraitsMap): number =>
  actionTimeoutOf({ ...SLOW, timeouts: {} }, "start", agents);

interface Loaded {
  readonly catalog: AgentTraitsCache;
  readonly first: AgentTraitsMap;
  readonly later: Promise<AgentTraitsMap>;
  readonly warnings: readonly string[];
}

async function load(dir: string, wait = 60_000): Promise<Loaded> {
  const { promise: later, resolve } = Promise.withResolvers<AgentTraitsMap>();
  const warnings: string[] = [];
  const catalog = new AgentTraitsCache(dir, resolve, (text) => warnings.push(text), {
    wait,
    repeat: 200,
  });
  return { catalog, first: await catalog.load([SLOW], { ...HOST, ocfRoot: dir }), later, warnings };
}

function withAgent(name: string, test: (dir: string) => Promise<void>): void {
  Deno.test(name, async () => {
    const dir = await Deno.makeTempDir();
    try {
      await Deno.mkdir(`${dir}/resource.d/test`, { recursive: true });
      await Deno.writeTextFile(`${dir}/resource.d/test/slow`, AGENT, { mode: 0o755 });
      await test(dir);
    } finally {
      await Deno.remove(dir, { recursive: true });
    }
  });
}

withAgent(
  "while an agent's meta-data action hangs, its operations get long fallback timeouts",
  async (dir) => {
    await Deno.writeTextFile(`${dir}/hangs`, "");
    const { catalog, first, later, warnings } = await load(dir, 10);
    assertEquals(startTimeout(first), 300_000);
    assertMatch(warnings.join(), /^Agent meta-data unavailable: ocf:test:slow: no response/);
    await Deno.remove(`${dir}/hangs`);
    assertEquals(startTimeout(await later), 90_000);
    await catalog.close();
  },
);

withAgent(
  "a failed meta-data query is retried, and a corrupt meta-data cache file is ignored",
  async (dir) => {
    await Deno.writeTextFile(`${dir}/fails`, "");
    await Deno.writeTextFile(`${dir}/agents.json`, '{"ocf:test:slow":');
    const { catalog, first, later, warnings } = await load(dir);
    await Deno.remove(`${dir}/fails`);
    assertEquals([startTimeout(first), startTimeout(await later)], [20_000, 90_000]);
    assertEquals(warnings.length, 1);
    await catalog.close();
  },
);

withAgent(
  "an agent's cached meta-data survives a daemon restart and the removal of its resource",
  async (dir) => {
    const before = await load(dir);
    assertEquals(startTimeout(await before.catalog.load([], HOST)), 90_000);
    await before.catalog.close();
    await Deno.writeTextFile(`${dir}/fails`, "");
    const after = await load(dir);
    await after.catalog.close();
    assertEquals(after.first, before.first);
    assertMatch(after.warnings.join(), /last known timeouts/);
  },
);
