/** The size and timers of a generated cluster, and the TOML lines that set them. */
export interface GeneratedClusterShape {
  readonly nodes: number;
  readonly units: number;
  readonly keepalive: number;
  readonly deadtime: number;
  readonly failback: boolean;
}

/** Returns the first lines of `[cluster]`. The caller may append more keys. */
export const clusterTable = (
  { keepalive, deadtime, failback }: GeneratedClusterShape,
): readonly string[] => [
  `[cluster]\nname = "sim"\nkeepalive = "${keepalive}ms"\nwarntime = "${deadtime / 2}ms"`,
  `deadtime = "${deadtime}ms"\ninitdead = "${deadtime * 3}ms"`,
  `auto_failback = ${failback}`,
];

export const LINK_TOML = `[[link]]\nkind = "bcast"\ninterface = "eth0"`;
