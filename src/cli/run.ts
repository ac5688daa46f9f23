/** `hb run`: runs the daemon in the foreground. */
import { BUILD } from "./build_info.ts";
import { type Command, DEFAULT_CONFIG_PATH } from "./command.ts";
import { printUsageError } from "./exit_code.ts";

export const runDaemonCommand: Command = {
  name: "run",
  operands: "",
  summary: "Run the daemon in the foreground",
  details:
    "systemd normally runs this command. On SIGTERM, the daemon moves its resources to other\n" +
    "nodes and exits. On SIGHUP, it reloads the configuration.\n\n" +
    "If the daemon is killed, its resources keep running, and it resumes managing them when\n" +
    "it restarts. After such an unclean exit, hb uses the saved configuration if the file has\n" +
    "errors, and stops the resources if it cannot start at all.\n\n" +
    "--cleanup stops the resources of a killed daemon and exits. In handover mode, hb joins\n" +
    "the cluster and then leaves it cleanly. In local mode, it does not contact other nodes.\n" +
    "hb-cleanup.service runs both modes after hb.service has stopped.\n\n" +
    "The control socket defaults to $HB_SOCKET, then $RUNTIME_DIRECTORY/hb.sock, then\n" +
    "/run/hb/hb.sock.",
  examples: [{ args: "--config cluster.toml", purpose: "Run the daemon without systemd" }],
  options: [
    { name: "config", value: "FILE", help: `Configuration file (default: ${DEFAULT_CONFIG_PATH})` },
    { name: "node", value: "NODE", help: "Name of this node (default: the host name)" },
    {
      name: "state",
      value: "DIR",
      help: "State directory (default: $STATE_DIRECTORY or /var/lib/hb)",
    },
    {
      name: "socket",
      value: "PATH",
      help: "Control socket (see above for the default)",
    },
    { name: "cleanup", value: "handover|local", help: "Stop resources left by a killed daemon" },
  ],
  run: ({ values }, io) => {
    const [node, state, socket] = ["node", "state", "socket"].map((name) => values.get(name));
    const cleanup = values.get("cleanup");
    if (cleanup !== undefined && cleanup !== "handover" && cleanup !== "local") {
      return Promise.resolve(printUsageError("run", "--cleanup must be handover or local", io));
    }
    return io.runDaemon({
      config: values.get("config") ?? DEFAULT_CONFIG_PATH,
      version: BUILD.version,
      ...(cleanup === undefined ? {} : { cleanup }),
      ...(node === undefined ? {} : { node }),
      ...(state === undefined ? {} : { state }),
      ...(socket === undefined ? {} : { socket }),
    });
  },
};
