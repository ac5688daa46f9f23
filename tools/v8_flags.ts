/**
 * The V8 flags of the executable. `deno task bench memory` measures their effect.
 *
 * No flag limits the whole heap, because V8 aborts at such a limit, and a large cluster or
 * conversion needs a large heap.
 */
const FLAGS: readonly string[] = [
  // At real-time priority, the main thread would otherwise wait for V8's background threads, which
  // have normal priority. It waited 0.95 s for marking, until the kernel throttled it. With 20 busy
  // processes, each scavenge waited 100 to 150 ms for a compiler thread to reach a safepoint.
  //
  // `--single-threaded` implies these flags, but with it Deno 2.9.6 never runs V8's marking tasks.
  // Garbage then accumulates during marking, and each major collection pauses for about 45 ms.
  "--single-threaded-gc",
  "--no-concurrent-recompilation",
  "--no-concurrent-sparkplug",
  // Limit each semi-space of the young generation to 1 MB. By default the young generation doubles
  // repeatedly in a busy daemon, beyond 100 MB, and each scavenge takes longer. Objects that do not
  // fit move to the old generation.
  "--max-semi-space-size=1",
  // Optimized code accumulates as functions become hot, and each compilation pauses the main
  // thread. Maglev without inlining produces less code, in shorter pauses.
  "--no-turbofan",
  "--no-maglev-inlining",
];

export const V8_FLAGS: string = `--v8-flags=${FLAGS.join(",")}`;
