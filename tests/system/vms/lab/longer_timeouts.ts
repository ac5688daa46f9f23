/**
 * Lengthens the timeouts in a cluster.toml, because emulated virtual machines are slow. It also
 * lengthens the heartbeat and monitor intervals, which would otherwise use up a virtual machine's
 * CPU time.
 */
export function withLongerTimeouts(config: string): string {
  const timeout = 'timeout = "5m"';
  const longer = config
    .replace(/^timeout = .*/gm, timeout)
    .replace(/^(keepalive|deadtime|monitor) = "\d.*\n/gm, "")
    .replace(/^\[cluster\]\n/m, '$&keepalive = "5s"\ndeadtime = "40s"\ninitdead = "5m"\n')
    .replace(/^agent = "fence_ipmilan"\n/gm, `$&${timeout}\nmonitor = "1h"\n`);
  return withTable(withTable(longer, "defaults", ""), "defaults.operation", timeout)
    .replace(/^\[defaults\]\n/m, '$&monitor = "2m"\n');
}

const withTable = (config: string, name: string, body: string): string =>
  config.includes(`\n[${name}]\n`) ? config : `${config}\n[${name}]\n${body}\n`;
