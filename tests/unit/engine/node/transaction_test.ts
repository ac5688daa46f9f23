/** Configuration transactions between real engines, with simulated disks and network. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { hashOfText, openText } from "../../../../src/config/mod.ts";
import { nodeName, REQUEST_BYTES } from "../../../../src/model/mod.ts";
import { COMMITTED, PROPOSAL } from "../../../../src/engine/reconfiguration/records.ts";
import { textOf } from "../../../sim/given_file.ts";
import { Story } from "./transaction_story.ts";

const [n1, n2, n3] = [nodeName("n1"), nodeName("n2"), nodeName("n3")];

Deno.test("a revision names its parent, user and node on every node", () => {
  const story = new Story();
  const first = story.snapshot(n1).revisions!.loaded;
  assertEquals(story.change(n2, 1), "committed");
  assertEquals([story.versions, story.numbers], [[1, 1, 1], [2, 2, 2]]);
  const { parent, who, node } = story.snapshot(n3).revisions!.loaded;
  assertEquals([parent, who, node], [first.digest, "alice as root (uid 0)", n2]);
});

Deno.test("one of two concurrent changes commits, and a stale base conflicts", () => {
  const story = new Story();
  story.submit(n1, 1);
  assertEquals([story.change(n2, 2), story.outcome(n1)], ["committed", "conflict"]);
  assertEquals(story.change(n1, 1, { base: hashOfText(textOf(story.file(0))) }), "conflict");
  assertEquals(story.versions, [2, 2, 2]);
});

Deno.test("a refused change is discarded, and an offline node later gets the committed revision", () => {
  const story = new Story();
  story.stop(n3);
  assertEquals([story.change(n1, 1), story.change(n1, 2)], ["committed", "committed"]);
  story.rig.host(n2).disk.refuses = "no space left on device";
  assertEquals(story.change(n1, 3), "refused");
  assertEquals(PROPOSAL.read(story.rig.host(n1).disk.saved!.settings), null);
  assertEquals(story.rig.effects(n2, "file").at(-1)?.action, "discard");
  story.start(n3);
  assertEquals(story.versions, [2, 2, 2]);
});

Deno.test("a manual edit, loaded or not, blocks a change unless it is forced", () => {
  const story = new Story();
  story.rig.host(n3).file = story.file(7);
  assertEquals(story.change(n1, 1), "refused");
  story.rig.reload(n3, story.file(7));
  assertEquals([story.change(n1, 1), story.change(n3, 1)], ["refused", "refused"]);
  assertEquals(story.versions, [0, 0, 7]);
  assertEquals([story.change(n1, 1, { force: true }), story.versions], ["committed", [1, 1, 1]]);
  const install = story.rig.effects(n3, "file").find((task) => task.action === "install");
  assertEquals(install?.backup, ".before-3");
});

Deno.test("a returning node keeps an unknown file, and installs once the edit is undone", () => {
  const story = new Story();
  story.stop(n3);
  story.change(n1, 1);
  story.rig.host(n3).file = story.file(7);
  story.start(n3);
  assertEquals(story.versions, [1, 1, 7]);
  assertEquals(story.snapshot(n1).revisions!.installs.at(-1)?.state, "failed");
  story.rig.host(n3).file = story.file(0);
  story.rig.run(6000);
  assertEquals(story.versions, [1, 1, 1]);
});

Deno.test("a reinstalled node gets the committed revision unless reloads have replaced it", () => {
  const story = new Story();
  story.change(n1, 1);
  story.reinstall(n3, 0);
  assertEquals(story.versions, [1, 1, 1]);
  for (const name of story.rig.names) story.rig.reload(name, story.file(0));
  story.rig.run(2000);
  story.reinstall(n3, 0);
  assertEquals([story.versions, story.numbers], [[0, 0, 0], [3, 3, 3]]);
  assertEquals([story.change(n3, 2), story.numbers], ["committed", [4, 4, 4]]);
});

Deno.test("the next DC commits an entry that a quorum accepted before the proposer was isolated", () => {
  const story = new Story();
  story.isolateOnAccept(n1);
  story.submit(n1, 1);
  story.rig.run(8000);
  assertEquals([story.outcome(n1), story.versions], ["unknown", [0, 1, 1]]);
  story.rig.network.heal();
  story.rig.run(5000);
  assertEquals([story.outcome(n1), story.versions], ["committed", [1, 1, 1]]);
});

Deno.test("a proposal of an isolated node is refused and never takes effect", () => {
  const story = new Story();
  story.isolate(n1);
  story.submit(n1, 1);
  story.rig.run(8000);
  assertEquals(story.outcome(n1), "refused");
  story.rig.network.heal();
  story.rig.run(5000);
  assertEquals([story.versions, story.change(n2, 2)], [[0, 0, 0], "committed"]);
});

Deno.test("a client that validates a file and never applies it does not block other changes", () => {
  const story = new Story();
  const text = textOf(story.file(1));
  story.rig.ask(n1, { kind: "giveFile", text });
  story.rig.run(200);
  assertEquals(story.change(n2, 2), "committed");
  assertStringIncludes(story.rig.ask(n1, { kind: "applyFile", text }) ?? "", "at the same time");
});

Deno.test("two nodes resolve conflicting revisions, and the loser keeps a backup of its file", () => {
  const story = new Story(2);
  story.isolate(n1);
  story.rig.run(6000);
  assertEquals([story.change(n1, 1), story.change(n2, 2)], ["committed", "committed"]);
  story.rig.network.heal();
  story.rig.run(8000);
  assertEquals(story.versions, [2, 2]);
  const [loser, winner] = [story.snapshot(n1), story.snapshot(n2)];
  assertEquals([loser.configDigest, loser.quorum.votes], [winner.configDigest, 2]);
  assertEquals(loser.revisions!.discarded, { number: 2, backup: ".before-2" });
  assertEquals(winner.revisions!.discarded, null);
});

Deno.test("the committed revision stays readable after a key rotation", () => {
  const story = new Story(2);
  story.change(n1, 1);
  const config = story.file(1);
  const keys = [{ id: "new", secret: new Uint8Array(32).fill(9) }] as const;
  for (const name of story.rig.names) {
    story.rig.tell(name, {
      kind: "reconfigure",
      config,
      keys,
      agents: new Map(),
      text: textOf(config),
    });
  }
  story.rig.run(6000);
  const entry = COMMITTED.read(story.rig.host(n2).disk.saved!.settings)!;
  assertEquals([openText(entry.sealed, keys).ok, story.numbers], [true, [2, 2]]);
});

Deno.test("the largest file that a request can carry commits twice", () => {
  const story = new Story(2);
  for (const version of [1, 2]) {
    const noise = Array.from(
      { length: REQUEST_BYTES / 32 },
      (_, at) => `# ${hashOfText(`${at}`)}\n`,
    );
    const text = textOf(story.file(version)) + noise.join("");
    assertEquals(story.change(n1, version, { text }), "committed");
  }
  assertEquals(story.versions, [2, 2]);
});

for (const [nodes, left] of [[3, 1], [5, 2]] as const) {
  Deno.test(`${left} of ${nodes} nodes recover after the others are confirmed off`, () => {
    const story = new Story(nodes);
    const { rig } = story;
    const lost = rig.names.slice(left);
    story.stop(...lost);
    const text = textOf({ ...rig.config, nodes: rig.config.nodes.slice(0, left) });
    const recovery = { text, withoutQuorum: true };
    assertStringIncludes(story.submit(n1, 0, { text }) ?? "", "has no quorum");
    assertStringIncludes(story.submit(n1, 1, { withoutQuorum: true }) ?? "", "exactly the online");
    assertStringIncludes(story.submit(n1, 0, recovery) ?? "", "hb fence confirm n3");
    for (const node of lost) assertEquals(rig.ask(n1, { kind: "fenceConfirm", node }), null);
    assertEquals(rig.runsOn(n1), []);
    assertEquals(story.change(n1, 0, recovery), "committed");
    rig.run(5000);
    assert(story.snapshot(n1).quorum.held);
    assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
  });
}
