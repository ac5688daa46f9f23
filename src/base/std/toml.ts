/**
 * `@std/toml`, carried by the npm package `deno-std` as plain JavaScript (jsr cannot be reached from
 * every network); the types stand beside it.
 */
// @ts-types="./toml.d.ts"
export { stringify } from "npm:deno-std@1.4.0/toml/stringify.js";
