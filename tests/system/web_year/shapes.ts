/** The clusters of the web year. */
export interface Shape {
  readonly server: "nginx" | "haproxy" | "apache";
  readonly mode: "stateless" | "single";
  readonly nodes: 2 | 3;
  /** `hb service add` gives the server a second virtual IP, which prefers another node. */
  readonly addresses?: "two-addresses";
}

const TWO_ADDRESSES: Shape = {
  server: "apache",
  mode: "stateless",
  nodes: 2,
  addresses: "two-addresses",
};

const ONE_ADDRESS: readonly Shape[] = (["nginx", "haproxy", "apache"] as const).flatMap((
  server,
) =>
  (["stateless", "single"] as const).flatMap((mode) =>
    ([2, 3] as const).map((nodes) => ({ server, mode, nodes }))
  )
);

export const titleOf = ({ server, mode, nodes, addresses }: Shape): string =>
  [server, mode, nodes, addresses ?? []].flat().join(" ");

export const SHAPES: readonly Shape[] = ONE_ADDRESS.map((shape) =>
  titleOf(shape) === "apache stateless 2" ? TWO_ADDRESSES : shape
);

/** The release gate's clusters. Each mode has both sizes. */
export const GATE_SHAPES: readonly Shape[] = [
  { server: "nginx", mode: "stateless", nodes: 2 },
  { server: "nginx", mode: "single", nodes: 3 },
  { server: "haproxy", mode: "stateless", nodes: 3 },
  { server: "haproxy", mode: "single", nodes: 2 },
  TWO_ADDRESSES,
];

/** The README's cluster keeps the timers of `hb setup`. The others get a longer deadtime. */
export const hasDefaultTimers = (shape: Shape): boolean => titleOf(shape) === "nginx stateless 2";
