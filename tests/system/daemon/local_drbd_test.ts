/** Tests what hb reads from DRBD. `drbdadm` is real. `drbdsetup` needs the module, and is a fake. */
import { assertEquals } from "@std/assert";
import { findProgram } from "../../../src/cli/demo/lab/mod.ts";
import { LocalDrbd } from "../../../src/daemon/databases/drbd/local_drbd.ts";
import { createOneOffOperation } from "../../../src/engine/executor/mod.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const POLICY = "resource r0 {\n    net {\n        fencing         \tresource-only;\n    }\n}\n";
const HANDLER = 'handlers { fence-peer "/usr/lib/drbd/crm-fence-peer.9.sh"; }';

const eventsOf = (...peers: readonly string[]): string =>
  "exists resource name:r0 role:Primary\nexists device name:r0 volume:0 disk:UpToDate\n" +
  peers.map((one) => `exists peer-device name:r0 volume:0 peer-disk:${one}\n`).join("");

Deno.test(
  "after each operation, hb reports DRBD's fencing and its peers' disks",
  { ignore: findProgram("drbdadm") === null },
  async () => {
    const directory = await Deno.makeTempDir();
    const params = { drbd_resource: "r0", drbdconf: `${directory}/drbd.conf` };
    const drbd = new LocalDrbd(
      { params: () => params, primary: () => undefined, onChange: () => {} },
      (argv, kept) =>
        runHostUtility(
          argv[0] === "drbdsetup" ? ["cat", `${directory}/${argv[1]}`] : argv,
          5000,
          kept,
        ),
    );
    const [resource] = clusterConfig({ nodes: 2, alone: ["drbd"] }).resources;
    try {
      for (
        const [show, handler, events, expected] of [
          ["", HANDLER, "exists -\n", { peerDisks: [] }],
          ["", HANDLER, eventsOf("DUnknown"), { isFenced: false, peerDisks: ["DUnknown"] }],
          [POLICY, "", eventsOf("UpToDate", "Inconsistent"), {
            isFenced: false,
            peerDisks: ["Inconsistent", "UpToDate"],
          }],
          [POLICY, HANDLER, eventsOf("UpToDate", "Diskless peer-client:yes"), {
            isFenced: true,
            peerDisks: ["UpToDate"],
          }],
          ["", HANDLER, null, { isFenced: true }],
        ] as const
      ) {
        await drbd.around(createOneOffOperation(resource!, "demote", 0), async () => {
          await Deno.writeTextFile(
            params.drbdconf,
            `global { usage-count no; }
            resource r0 { ${handler} device /dev/drbd0; disk /dev/none; meta-disk internal;
              on ${Deno.hostname()} { address 127.0.0.1:7788; } on other { address 127.0.0.2:7788; } }\n`,
          );
          await Deno.writeTextFile(`${directory}/show`, show);
          if (events === null) await Deno.remove(`${directory}/events2`);
          else await Deno.writeTextFile(`${directory}/events2`, events);
          return { kind: "exited", status: 0, output: "", notes: [] };
        });
        assertEquals(drbd.watch.facts, expected);
      }
    } finally {
      drbd.watch.close();
      await Deno.remove(directory, { recursive: true });
    }
  },
);
