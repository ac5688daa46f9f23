/** How a command reports each outcome of a configuration transaction. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ExitCode } from "../../../src/cli/exit_code.ts";
import { main } from "../../../src/cli/mod.ts";
import { hashOfConfigText } from "../../../src/config/mod.ts";
import type { ConfigChangeRequest } from "../../../src/engine/node/mod.ts";
import type { ConfigRolloutStatus } from "../../../src/engine/reconfiguration/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { n1, n2, statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

const BEFORE = `[cluster]\nname = "shop"\ndeadtime = "10s"\n${TWO_NODES}`;
const CONCURRENT = `# Another change.\n${BEFORE}`;
const SET = ["set", "cluster.deadtime", "20s", "--timeout=1s"];

/**
 * Runs a command against a fake daemon. To simulate a competing edit, the daemon's configuration
 * becomes `CONCURRENT` after the command's first attempt to change it.
 * @param states the outcome of each attempt, in order.
 */
async function run(
  args: readonly string[],
  states: readonly ConfigRolloutStatus["changes"][number]["state"][],
  install: ConfigRolloutStatus["installs"][number]["state"] = "installed",
  document = statusDocumentOf(),
) {
  const files = { "/new.toml": BEFORE.replace("10s", "20s") };
  const scene = { documents: [document], activeConfig: BEFORE, files };
  const io = fakeIo(scene);
  const sent: ConfigChangeRequest[] = [];
  const request: typeof io.request = (socket, method, path, body) => {
    if (method === "POST") {
      const change = body as ConfigChangeRequest;
      const result = { number: 2, why: "the reason" };
      const revisions = {
        ...document.snapshot.revisions,
        changes: [{ ...result, id: change.id, state: states[sent.length] }],
        installs: document.snapshot.nodes.map(({ name }) => ({
          ...result,
          node: name,
          state: install,
        })),
        discarded: null,
      };
      Object.assign(document, { snapshot: { ...document.snapshot, revisions } });
      scene.activeConfig = CONCURRENT;
      sent.push(change);
    }
    return io.request(socket, method, path, body);
  };
  const code = await main(args, { ...io, request });
  return { code, sent, errors: io.complaints.join("\n") };
}

Deno.test("if another change is committed first, hb set applies its edit again to the new configuration", async () => {
  const { code, sent } = await run(SET, ["conflict", "committed"]);
  assertEquals(code, 0);
  assertEquals(sent.map(({ base }) => base), [BEFORE, CONCURRENT].map(hashOfConfigText));
  assertEquals(sent[1]?.text, CONCURRENT.replace("10s", "20s"));
});

Deno.test("if another configuration change is committed first, hb apply fails instead of overwriting that change", async () => {
  const { code, sent, errors } = await run(["apply", "/new.toml"], ["conflict"]);
  assertEquals([code, sent.length], [1, 1]);
  assertMatch(errors, /changed in the meantime.*Nothing was changed/s);
});

Deno.test('if hb set fails, it prints "Nothing was changed" only if the cluster refused the change', async () => {
  assertMatch((await run(SET, ["refused"])).errors, /the reason\nNothing was changed/);
  for (const state of ["pending", "unknown", "committed"] as const) {
    const { code, errors } = await run(SET, [state], "failed");
    assertEquals(code, 1);
    assertMatch(errors, state === "committed" ? /Revision 2 is committed, but/ : /Outcome unknown/);
    assertNotMatch(errors, /nothing was changed/i);
  }
});

Deno.test("if the only peer is unreachable without a clean shutdown, hb set warns that its change may be superseded", async () => {
  for (const because of ["silent", "left"] as const) {
    const { snapshot: before, ...rest } = statusDocumentOf();
    const nodes = [before.nodes[0]!, { ...before.nodes[1]!, because }];
    const snapshot = { ...before, nodes, quorum: { ...before.quorum, votes: 1, of: 2 } };
    const { code, errors } = await run(SET, ["committed"], "installed", { ...rest, snapshot });
    assertEquals([code, errors.includes("can supersede")], [0, because === "silent"]);
  }
});

Deno.test("hb set fails if its change is committed but a node then loads a different cluster.toml", async () => {
  const { code, errors } = await run(SET, ["committed"], "replaced");
  assertEquals(code, 1);
  assertMatch(errors, /Revision 2 is committed, but.*n1 has loaded a different cluster.toml/);
  assertNotMatch(errors, /keeps trying/);
});

Deno.test("hb apply --dry-run --without-quorum reports removing lost nodes as safe, but renaming the cluster as unsafe", async () => {
  const preview = async (text: string, ...flags: readonly string[]): Promise<[number, boolean]> => {
    const activeConfig = `${BEFORE}[[node]]\nname = "n3"\n[[node]]\nname = "n4"\n`;
    const io = fakeIo({
      documents: [statusDocumentOf()],
      activeConfig,
      files: { "/new.toml": text },
    });
    const code = await main(["apply", "/new.toml", "--dry-run", ...flags], io);
    assertMatch(io.printed.join(), /n3 is removed/);
    return [code, io.printed.join().includes("NOT safe")];
  };
  const unsafe = [ExitCode.otherOrder, true];
  assertEquals(await preview(BEFORE, "--without-quorum"), [0, false]);
  assertEquals<unknown>(await preview(BEFORE), unsafe);
  assertEquals<unknown>(await preview(BEFORE.replace("shop", "mall"), "--without-quorum"), unsafe);
});

Deno.test("hb set and hb check warn of split brain if a peer still uses the old two-node configuration after a node was added", async () => {
  const plain = statusDocumentOf();
  const loaded = { number: 1, digest: "0", parent: null, who: null, node: n2, when: 0, what: "" };
  const revisions = { loaded, installs: [], changes: [], discarded: null, twoNodePeer: n2 };
  const document = { ...plain, snapshot: { ...plain.snapshot, revisions } };
  const warning = /arning: Split brain possible: n2 still has the two-node configuration/;
  const files = { "/c.toml": `${BEFORE}[[node]]\nname = "n3"\n` };
  for (const status of [plain, document]) {
    const io = fakeIo({ documents: [status], files });
    await main(["check", "/c.toml", "--node=n1"], io);
    const { code, errors } = await run(SET, ["committed"], "installed", status);
    const warnings = [io.printed.join(), errors].map((text) => warning.test(text));
    assertEquals([code, ...warnings], [0, status === document, status === document]);
  }
});

Deno.test("hb set warns that its change can be discarded only under a quorum override", async () => {
  for (const override of [{ proxy: n1, nodes: [n2] }, undefined]) {
    const { snapshot: before, ...rest } = statusDocumentOf();
    const snapshot = { ...before, quorum: { ...before.quorum, override } };
    const { code, errors } = await run(SET, ["committed"], "installed", { ...rest, snapshot });
    assertEquals([code, /Warning: .* n2 .*discards/.test(errors)], [0, override !== undefined]);
  }
});
