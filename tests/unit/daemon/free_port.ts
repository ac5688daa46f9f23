/** Ports of loopback for tests that run beside others. */

/** Below the range from which the kernel serves programs that ask for any port: 32768 (ip(7)). */
const [LOWEST, HIGHEST] = [10_000, 32_000];

/** A port that nobody listens on, and that no other program is given by chance. */
export function freePort(): number {
  while (true) {
    const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST));
    try {
      Deno.listen({ hostname: "127.0.0.1", port }).close();
      return port;
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse)) throw error;
    }
  }
}
