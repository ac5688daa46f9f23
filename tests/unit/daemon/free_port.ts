/** Finds free loopback ports for tests that run in parallel. */

/**
 * These ports are above 10080, which `fetch` blocks, and below the kernel's ephemeral range, which
 * starts at 32768 (ip(7)).
 */
const [LOWEST, HIGHEST] = [10_081, 32_000];

/** The ports that were returned earlier. Their users may not have bound them yet. */
const reserved = new Set<number>();

/**
 * Returns an unused port that the kernel will not assign to another program as an ephemeral port.
 */
export function freePort(): number {
  while (true) {
    const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST));
    if (reserved.has(port)) continue;
    reserved.add(port);
    try {
      Deno.listen({ hostname: "127.0.0.1", port }).close();
      return port;
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse)) throw error;
    }
  }
}
