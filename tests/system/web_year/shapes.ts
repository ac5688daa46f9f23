/** The clusters of the web year. */
export interface Shape {
  readonly server: "nginx" | "haproxy" | "apache";
  readonly mode: "stateless" | "single";
  readonly nodes: 2 | 3;
}

export const SHAPES: readonly Shape[] = (["nginx", "haproxy", "apache"] as const).flatMap((
  server,
) =>
  (["stateless", "single"] as const).flatMap((mode) =>
    ([2, 3] as const).map((nodes) => ({ server, mode, nodes }))
  )
);

export const titleOf = ({ server, mode, nodes }: Shape): string => `${server} ${mode} ${nodes}`;

/** The release gate's clusters. Each server has both modes and both sizes. */
export const GATE_SHAPES: readonly Shape[] = [
  { server: "nginx", mode: "stateless", nodes: 2 },
  { server: "nginx", mode: "single", nodes: 3 },
  { server: "haproxy", mode: "stateless", nodes: 3 },
  { server: "haproxy", mode: "single", nodes: 2 },
  { server: "apache", mode: "stateless", nodes: 3 },
  { server: "apache", mode: "single", nodes: 2 },
];

/** The README's cluster keeps the timers of `hb setup`. The others get a longer deadtime. */
export const hasDefaultTimers = (shape: Shape): boolean => titleOf(shape) === "nginx stateless 2";
