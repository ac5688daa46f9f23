/**
 * `@std/toml`, from the npm package `deno-std`, because some networks cannot reach jsr. That
 * package has no types, so toml.d.ts declares them.
 */
// @ts-types="./toml.d.ts"
export { stringify } from "npm:deno-std@1.4.0/toml/stringify.js";
