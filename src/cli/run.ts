/** `hb run`: the daemon. */
import { BUILD } from "./build_info.ts";
import { type Command, CONFIG_FILE } from "./command.ts";
import { misused } from "./exit_code.ts";

export const run: Command = {
  name: "run",
  operands: "",
  summary: "The daemon, in the foreground",
  details:
    "Made to be started by systemd. SIGTERM hands everything over, then it ends; SIGHUP reads\n" +
    "the configuration again. When it is killed, what it runs goes on and is adopted later.\n" +
    "After such an unclean exit, hb starts from the saved configuration if the file has errors, and\n" +
    "stops the resources if it cannot start at all.\n" +
    "--cleanup stops them too, and exits: handover joins the cluster and leaves it in an orderly way;\n" +
    "local does not contact other nodes. hb-cleanup.service runs both after hb.service has stopped.",
  options: [
    { name: "config", value: "FILE", help: `The configuration (${CONFIG_FILE})` },
    { name: "node", value: "NODE", help: "This node's name (this host's own)" },
    { name: "state", value: "DIR", help: "Where to keep state ($STATE_DIRECTORY, /var/lib/hb)" },
    {
      name: "socket",
      value: "PATH",
      help: "The control socket ($HB_SOCKET, $RUNTIME_DIRECTORY/hb.sock, /run/hb/hb.sock)",
    },
    { name: "cleanup", value: "handover|local", help: "Stop resources left by a killed daemon" },
  ],
  run: ({ values }, world) => {
    const [node, state, socket] = ["node", "state", "socket"].map((name) => values.get(name));
    const cleanup = values.get("cleanup");
    if (cleanup !== undefined && cleanup !== "handover" && cleanup !== "local") {
      return Promise.resolve(misused("run", "--cleanup must be handover or local", world));
    }
    return world.runDaemon({
      config: values.get("config") ?? CONFIG_FILE,
      version: BUILD.version,
      ...(cleanup === undefined ? {} : { cleanup }),
      ...(node === undefined ? {} : { node }),
      ...(state === undefined ? {} : { state }),
      ...(socket === undefined ? {} : { socket }),
    });
  },
};
