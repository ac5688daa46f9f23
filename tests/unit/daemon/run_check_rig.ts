/** Settings shared by the health check tests. */

export const timeout = 30_000;
export const LOOPBACK = { hostname: "127.0.0.1", port: 0 };
