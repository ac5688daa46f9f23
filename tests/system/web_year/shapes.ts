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
