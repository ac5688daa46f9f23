/** Every seed that ever found a bug. */
import { assertEquals } from "@std/assert";
import type { Load } from "./draw_config.ts";
import { simulate } from "./simulate.ts";

/** With what each found. */
const FOUND: readonly (readonly [number, Load, string])[] = [
  [1088550875, "groups", "half a move was undone while its own stop was under way"],
  [1497223947, "groups", "a node went on by the word of members whom nobody heard any longer"],
  [184055222, "groups", "a start went on after its daemon's death, behind the next life's back"],
  [184055227, "groups", "the report of a node that follows another coordinator was believed"],
  [784416189, "groups", "a daemon anew in a partition did not know since when it was unheard"],
  [7, "mixture", "a notice under way made a promotion elsewhere wait, and was given for ever"],
  [8, "mixture", "instances of unique clones were restarted for ever"],
  [22, "mixture", "a clone's ordered = false let its group start in any order"],
  [759085475, "mixture", "two instances of a clone changed places for ever"],
  [759085488, "mixture", "a copy was stopped for another to start in its place"],
  [1484226799, "mixture", "a cloned group's instances met on one node, uncounted, for ever"],
  [935575811, "mixture", "a start under way was judged by what had changed since"],
  [705, "mixture", "with on_fail = demote, a failed demotion was repeated forever"],
  [759085500, "mixture", "a live migration made a circle, and the plan's reader ran out of stack"],
  [
    1061655995,
    "mixture",
    "what came after a clone restarted for ever for a copy that could not start",
  ],
  [
    1288495441,
    "mixture",
    "a group's copy started before all of it was known, and was told of nothing",
  ],
  [
    1663129988,
    "mixture",
    "an instance started beside another that the daemon's last life had begun",
  ],
  [1500336958, "mixture", "what had left for a node that fell silent was taken for running"],
  [2066231481, "world", "a migration waited for what waited for its room"],
  [
    1663129992,
    "mixture",
    "what was stopped for another to come took its room back, in turn for ever",
  ],
  [594349974, "mixture", "half a group was less bound to its place than all of it"],
  [5053, "mixture", "what must be beside a group started where that was not known yet"],
  [1400000197, "harsh", "what must be apart from a group started beside what was left of it"],
  [1600000055, "world", "a failed instance that was left as it is did not count on its node"],
  [350000195, "world", "what must be beside a group started before that could"],
  [5022, "mixture", "a clone that is to be apart from another went from node to node for ever"],
  [1700000068, "mixture", "a group went after a clone that never came to rest"],
  [
    2011360186,
    "world",
    "a plan half done was judged otherwise: promoted and demoted in turn for ever",
  ],
  [3200000249, "mixture", "what stays since its plans lead round was told to be on its way"],
  [4000000243, "harsh", "copies were told without an end of a stop that on_fail forbids"],
  [
    4000000245,
    "world",
    "who may fence without a majority did not believe it, and fenced without an end",
  ],
  [
    4100000003,
    "harsh",
    "copies restarted in turn for ever, for their own scores were taken for news",
  ],
  [
    3220000017,
    "world",
    "an instance that had stopped counted, for it was yet to be told of something",
  ],
  [
    3120000282,
    "world",
    "what was not yet on the disk when hb was killed was lost, and nothing promoted",
  ],
  [
    2120001297,
    "harsh",
    "instead of one that would be stopped again, its like was started, for ever",
  ],
  [2120001035, "mixture", "nobody said why an instance waits that must run beside another unit"],
  [2010000035, "harsh", "what needs units that stay as they are was to come, for ever"],
  [4000000256, "world", "a node that was just back, and heard by few yet, was fenced once more"],
  [4500000400, "world", "a start waited for a notice that nobody was to give"],
  [2, "lasting", "two coordinators answered each other without an end"],
  [4, "lasting", "a node that hears nobody was waited for without an end"],
  [14, "lasting", "what one that is not heard runs was waited for without an end"],
  [23, "lasting", "with the arbiter's vote a node waited for one that does not hear it"],
  [26, "lasting", "what one that follows another coordinator runs was not known, for ever"],
  [36, "lasting", "what one that the coordinator does not hear runs was not known, for ever"],
  [
    2511000358,
    "lasting",
    "one that heard a single node was told nothing, and what died there stayed down",
  ],
  [2611000242, "lasting", "a witness that came back was asked what it runs"],
  [2611000280, "lasting", "one that does not reach the arbiter was waited for by one that does"],
  [2622000191, "lasting", "the arbiter was not asked since a peer that is deaf was heard"],
  [2120001008, "lasting", "what a deaf node runs was not known to who was started after it"],
  [2811000239, "lasting", "one coordinated that had never heard who was deaf; another one had"],
  [2811000246, "lasting", "two that hear each other by relays outbid each other without an end"],
  [2711000161, "lasting", "one kept the vote of the arbiter that could do nothing with it"],
  [15, "replays", "the farewell of an earlier life was believed by a new one"],
  [20, "replays", "the farewell of an earlier life was believed by a new one"],
  [13, "astray", "one that had left was taken for off, though a member heard its next life"],
  [18, "astray", "one left another coordinator, and two took over from it"],
  [48, "astray", "one left another coordinator, and two took over from it"],
  [75, "astray", "a report was believed that was made under another coordinator"],
  [
    1084135465,
    "astray",
    "one that had left was taken for off: who had heard its next life had just started",
  ],
  [11, "wipes", "the next life gave back the arbiter's vote that the last one lived on"],
  [33, "wipes", "the next life gave back the arbiter's vote that the last one lived on"],
  [73, "sleeps", "a member that slept had forgotten whom it heard, by its own clock"],
  [84, "sleeps", "a member that slept had forgotten whom it heard, by its own clock"],
  [1, "reverts", "a machine that was put back was shut out"],
  [9, "reverts", "a machine that was put back was shut out"],
  [5000001, "reverts", "two that were put back one after the other never met again"],
  [15, "changes", "what a node ran that became a witness was started elsewhere at once"],
  [41, "changes", "what a node ran that became a witness was started elsewhere at once"],
  [14, "changes", "an arbiter that was new was to be asked in a moment gone by"],
  [
    16,
    "many",
    "so many nodes that their keepalives take two datagrams never met after a cold start",
  ],
  [3300000153, "harsh", "a clone's only instance was started beside that of a daemon's last life"],
  [3400001528, "twins", "a host's copy did not hear in time that its name was taken"],
  [3400001159, "world", "a report that waited for a result stayed due while its node was silent"],
  [
    3400000087,
    "mixture",
    "the first of a clone started while the others were not known, so nobody was told of it",
  ],
  [1838753085, "deaf", "a start order that an unreachable node had lost counted as a cycle"],
  [41, "outages", "an old start failure kept a standby from replacing a copy with a failing check"],
  [1836571230, "restarts", "beats that referred to the verifying heartbeat granted no lease"],
];

for (const [seed, load, found] of FOUND) {
  Deno.test(`simulator: ${load} ${seed} (${found})`, () => {
    const { summary, violation } = simulate(seed, load);
    assertEquals(violation, null, summary);
  });
}
