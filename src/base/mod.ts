/** General-purpose helpers that know nothing about clusters. They are pure and import no module. */
export * from "./bom.ts";
export * from "./bug.ts";
export * from "./command_line.ts";
export * from "./computed.ts";
export * from "./dns.ts";
export * from "./guard.ts";
export * from "./ip_address.ts";
export * from "./one_of.ts";
export * from "./own.ts";
export * from "./paint.ts";
export * from "./path.ts";
export * from "./printable.ts";
export * from "./random.ts";
export * from "./result.ts";
export * from "./shell_word.ts";
export * from "./spelling.ts";
