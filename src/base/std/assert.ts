/**
 * Re-exports `@std/assert` from the npm package `deno-std`, because some networks cannot reach
 * JSR. That package has no types, so assert.d.ts declares them.
 */
// @ts-types="./assert.d.ts"
export * from "npm:deno-std@1.4.0/assert/mod.js";
