/** Adapts the cluster that `hb setup` plans to slow hosts, which could not keep its timers. */

const MAX_DRAIN = 600_000;

/** Takes cluster.toml from the output of `hb setup --dry-run`, and multiplies its timers. */
export function slowedConfig(plan: string, slow: number): string {
  const indented = /^\/etc\/hb\/cluster\.toml:\n((?:(?: {2}.*)?\n)+)/m.exec(plan)?.[1];
  if (indented === undefined) throw new Error(`hb setup printed no cluster.toml: ${plan}`);
  const config = indented.replaceAll(/^ {2}/gm, "").replaceAll(
    /\b(keepalive|deadtime|interval|timeout|drain) = "(\d+)(m?s)"/g,
    (_, key: string, count: string, unit: string) => {
      const millis = Number(count) * (unit === "s" ? 1000 : 1) * slow;
      return `${key} = "${key === "drain" ? Math.min(millis, MAX_DRAIN) : millis}ms"`;
    },
  );
  return `${config}[defaults]\nmonitor = "${10 * slow}s"\n\n` +
    `[defaults.operation]\ntimeout = "${20 * slow}s"\n`;
}
