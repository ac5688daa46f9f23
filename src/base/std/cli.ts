/**
 * `@std/cli`, from the npm package `deno-std`. That package has no types, so they are declared
 * here.
 */
// @ts-types="./cli.d.ts"
export { parseArgs } from "npm:deno-std@1.4.0/cli/parse_args.js";
