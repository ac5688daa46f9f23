/** `hb run`: runs the daemon in the foreground. */
import { BUILD } from "./build_info.ts";
import { type Command, DEFAULT_CONFIG_PATH } from "./command.ts";
import { printUsageError } from "./exit_code.ts";

export const runDaemonCommand: Command = {
  name: "run",
  operands: "",
  summary: "Run the daemon in the foreground",
  details: "On SIGTERM, the daemon hands over its resources and exits. On SIGHUP, it reloads.\n\n" +
    "If it is killed, its resources keep running. The next daemon adopts them, with the saved\n" +
    "configuration if the file has errors, or stops them if it cannot start.\n\n" +
    "--cleanup handover joins the cluster and leaves it cleanly; local contacts no other node.\n" +
    "The socket defaults to $HB_SOCKET, $RUNTIME_DIRECTORY/hb.sock or /run/hb/hb.sock.",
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
