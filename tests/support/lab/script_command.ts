/** Runs a file of the test lab as its own process, for example inside a node's namespaces. */

/**
 * Returns the command line that runs the Deno script at `url`. The script can import only local
 * files, because the lab's network namespaces have no Internet access.
 */
export const scriptCommand = (url: string, ...args: readonly string[]): readonly string[] => [
  ...["env", "DENO_NO_UPDATE_CHECK=1", Deno.execPath()],
  ...["run", "-A", "--no-config", "--unstable-net", url, ...args],
];
