/** Faults that have ended when their step returns, or that hb ends itself. */
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";
import { DEADTIME_SECONDS } from "./cluster.ts";
import { deployInVain, inOrder, isActive, restorePage, runsServer, sh, type Step } from "./step.ts";

export const FAULTS: Readonly<Record<string, Step>> = {
  "power-loss": { play: (cluster, node) => cluster.losePower(node) },
  "site-power-loss": {
    async play(cluster) {
      await Promise.all(cluster.nodes.map((node) => node.powerOff()));
      await Promise.all(cluster.nodes.map((node) => cluster.boot(node)));
    },
    appliesTo: isActive,
  },
  "link-failure": {
    async play(cluster, node) {
      const link = node.vethLinks[0]!;
      await link.unplug();
      await sleepMillis(2 * DEADTIME_SECONDS * 1000);
      await cluster.awaitSites(`while ${node.name} has no link`);
      await link.plug();
    },
  },
  "hb-crash": { play: sh("systemctl kill --kill-who=main --signal=KILL hb") },
  "server-crash": {
    play: sh("systemctl kill --kill-who=main --signal=KILL $unit"),
    appliesTo: runsServer,
  },
  "server-freeze": {
    play: sh(`pid=$(systemctl show --property=MainPID --value $unit)
      systemctl kill --signal=STOP $unit
      timeout 120 sh -c "while grep -qs stopped /proc/$pid/status; do sleep 1; done"`),
    appliesTo: runsServer,
  },
  "full-disk": { play: sh("cp /dev/zero /var/ballast || sleep 12; rm /var/ballast") },
  "deploy-typo": { play: inOrder(sh("echo mistyped >>$file"), deployInVain, restorePage) },
};
