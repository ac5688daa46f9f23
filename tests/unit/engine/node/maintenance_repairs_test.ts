/** Every combination of a failure during maintenance, its repair, and a daemon's restart. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  broken,
  CLUSTERS,
  failCount,
  interruptions,
  maintain,
  n1,
  n2,
  restart,
} from "./maintenance_rig.ts";

for (const [title, cluster] of Object.entries(CLUSTERS)) {
  Deno.test(`${title} that was repaired during maintenance stays on its node in every case`, () => {
    for (const scope of [null, n1]) {
      // A generic error, missing software, and a configuration error.
      for (const status of [1, 5, 6]) {
        // Restarts change the DC, and test the saved state.
        for (const restarted of [[], [n1], [n2]]) {
          for (const via of [n1, n2]) {
            const { rig, repair } = broken(cluster, scope, status);
            repair();
            for (const name of restarted) restart(rig, name);
            maintain(rig, false, scope, via);
            const label = JSON.stringify({ scope, status, restarted, via });
            assertEquals([interruptions(rig), failCount(rig)], [[], 0], label);
          }
        }
      }
    }
  });
}
