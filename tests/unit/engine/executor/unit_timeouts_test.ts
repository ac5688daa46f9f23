/** The default timeouts of a systemd resource are derived from the timeouts of its systemd unit. */
import { assert, assertEquals } from "@std/assert";
import {
  agentTraitsFromMetadata,
  parseMetadataQueryOutcome,
} from "../../../../src/engine/executor/mod.ts";
import { exited } from "./executor_rig.ts";

Deno.test("hb's default start and stop timeouts for a systemd unit exceed systemd's own", () => {
  for (
    const [output, start, stop] of [
      ["TimeoutStartUSec=1min 30s\nTimeoutStopUSec=2.500000s", 110_000, 25_000],
      ["TimeoutStartUSec=infinity\nTimeoutStopUSec=1h", 900_000, 7_220_000],
      ["TimeoutUSec=500ms", 20_500, 21_000],
      ["TimeoutUSec=1y", 604_820_000, 1_209_620_000],
    ] as const
  ) {
    const metadata = parseMetadataQueryOutcome({ class: "systemd", type: "db" }, exited(0, output));
    assert(metadata.ok);
    assertEquals(agentTraitsFromMetadata(metadata.value).timeouts, { start, stop });
  }
});
