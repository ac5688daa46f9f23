/** Starts etcd for the tests of the arbiter. */

/** The programs that etcd tests need, with their packages. The tests are skipped without them. */
export const ETCD_REQUIRED_PROGRAMS = { etcd: "etcd-server", etcdctl: "etcd-client" };

interface EtcdOptions {
  readonly dataDirectory: string;
  readonly clientUrl: string;
  readonly flags?: readonly string[];
  /** Changes the command line, for example to run it in a network namespace. */
  readonly wrap?: (command: readonly string[]) => readonly string[];
}

export function spawnEtcd(
  { dataDirectory, clientUrl, flags = [], wrap = (command) => command }: EtcdOptions,
): Deno.ChildProcess {
  const [program = "", ...args] = wrap([
    "etcd",
    `--data-dir=${dataDirectory}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    // Skip fsync, so that a busy disk does not delay the test.
    "--unsafe-no-fsync",
    "--log-level=error",
    ...flags,
  ]);
  return new Deno.Command(program, { args, stdin: "null", stdout: "null", stderr: "null" }).spawn();
}
