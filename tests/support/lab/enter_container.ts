/** Builds the command line that runs a test's command inside a container. */

/** A command that takes longer is killed, so that it fails its test and does not block the suite. */
const COMMAND_LIMIT = "10m";

/**
 * Wraps `argv` to run in all namespaces of the process `init`.
 *
 * Only a child process enters the PID namespace, so one program has to fork and wait. That is
 * `timeout`, not nsenter: nsenter stops itself when its child gets SIGSTOP, which systemd sends to
 * all processes during a shutdown. It would then never reap the child, and the kernel would not let
 * the container's PID 1 exit.
 */
export const enterContainer = (init: number, argv: readonly string[]): readonly string[] => [
  ...["nsenter", "--target", String(init), "--all", "--no-fork", "--"],
  ...["timeout", "--foreground", "--verbose", "--signal=KILL", COMMAND_LIMIT],
  ...argv,
];
