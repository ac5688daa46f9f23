/**
 * The V8 flags that the hb executable runs with. `deno task bench memory` measures their effect.
 *
 * The total heap size is deliberately unlimited. V8 aborts when it reaches a limit, and a large
 * cluster or a large `hb convert` input needs a large heap.
 */
const FLAGS: readonly string[] = [
  // Turn off V8's background garbage collection and compilation. V8's background threads have
  // normal priority, so they would delay the real-time main thread.
  //
  // In one measurement, the main thread waited 0.95 s for heap marking, until the kernel throttled
  // it. With 20 busy processes, each minor collection waited 100 to 150 ms for a compiler thread to
  // pause.
  //
  // Do not use `--single-threaded`, although it implies these flags. With it, Deno 2.9.6 never runs
  // V8's marking tasks. Garbage then accumulates during marking, and each major collection pauses
  // for about 45 ms.
  "--single-threaded-gc",
  "--no-concurrent-recompilation",
  "--no-concurrent-sparkplug",
  // Keep V8's young generation small, at 1 MB per semi-space. By default it grows beyond 100 MB in
  // a busy daemon, which makes each minor garbage collection slower. Objects that do not fit move
  // to the old generation.
  "--max-semi-space-size=1",
  // Use only V8's mid-tier compiler, Maglev, and turn off its inlining. This produces less machine
  // code, which would otherwise accumulate in memory. It also shortens the main thread's pause
  // during each compilation.
  "--no-turbofan",
  "--no-maglev-inlining",
];

export const V8_FLAGS: string = `--v8-flags=${FLAGS.join(",")}`;
