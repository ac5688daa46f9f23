/** Runs real editors on real files, against a fake daemon. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import {
  createEditableTempFile,
  type EditableTempFile,
  readTextOrBzip2,
} from "../../../src/host/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

const BEFORE = `[cluster]\nname = "shop"\ndeadtime = "10s"\n${TWO_NODES}`;
const AFTER = BEFORE.replace("10s", "20s");
const EDITOR = "sed -i 's/10s/20s/'";

/**
 * Runs `hb config edit`.
 * @param activeLater the configuration that becomes active when the editor opens, to simulate a
 * concurrent change.
 */
async function edit(
  environment: Record<string, string>,
  answers: boolean[] = [],
  activeLater = BEFORE,
) {
  const scene = {
    documents: [statusDocumentOf()],
    activeConfig: BEFORE,
    environment,
    refusal: "no quorum",
  };
  const io = fakeIo(scene);
  const drafts: EditableTempFile[] = [];
  const code = await main(["config", "edit"], {
    ...io,
    readFile: readTextOrBzip2,
    confirm: () => answers.shift() ?? null,
    createDraft: async (name, text) => {
      const draft = await createEditableTempFile(name, text);
      if (draft.ok) drafts.push(draft.value);
      scene.activeConfig = activeLater;
      return draft;
    },
  });
  const { path, remove } = drafts[0]!;
  const kept = await Deno.readTextFile(path).catch(() => null);
  await remove();
  const output = [...io.printed, ...io.complaints].join("\n");
  assertEquals(output.includes(`kept as ${path}`), kept !== null);
  const sent = io.requests.flatMap((request) => "text" in request ? [request.text] : []);
  return { result: { code, kept, sent }, output };
}

Deno.test("hb config edit opens a temporary file with mode 600 in $VISUAL, and deletes the file if the user changes nothing", async () => {
  const VISUAL = `sh -c 'test $(stat -c %a "$0")$(stat -c %a "\${0%/*}") = 600700'`;
  assertEquals((await edit({ VISUAL, EDITOR })).result, { code: 0, kept: null, sent: [] });
});

Deno.test("hb config edit keeps the edited temporary file if the cluster refuses the change", async () => {
  const { result, output } = await edit({ EDITOR });
  assertEquals(result, { code: 1, kept: AFTER, sent: [AFTER] });
  assertStringIncludes(output, '-deadtime = "10s"\n+deadtime = "20s"');
});

Deno.test("hb config edit keeps the edited file and sends nothing if the user declines after the preview", async () => {
  const { result, output } = await edit({ EDITOR }, [false]);
  assertEquals(result, { code: 1, kept: AFTER, sent: [] });
  assertStringIncludes(output, "deadtime 10s -> 20s");
});

Deno.test("hb config edit prints the line and column of an error, and lets the user correct the file", async () => {
  const environment = { EDITOR: "sed -i -e s/soon/20s/ -e s/10s/soon/" };
  const { result, output } = await edit(environment);
  assertEquals(result, { code: 78, kept: BEFORE.replace("10s", "soon"), sent: [] });
  assertMatch(output, /cluster\.toml:3:12: error/);
  assertEquals((await edit(environment, [true, true])).result.sent, [AFTER]);
});

Deno.test("if cluster.toml changes while the editor is open, hb config edit fails and does not overwrite the change", async () => {
  const { result, output } = await edit({ EDITOR }, [], `${BEFORE}# Another change\n`);
  assertEquals(result, { code: 1, kept: AFTER, sent: [] });
  assertStringIncludes(output, "changed while you were editing");
});

Deno.test("hb config edit keeps the edited temporary file and sends nothing if the editor fails", async () => {
  const { result } = await edit({ EDITOR: `${EDITOR} "$1"; false` });
  assertEquals(result, { code: 1, kept: AFTER, sent: [] });
});
