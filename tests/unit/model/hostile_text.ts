/** Generates hostile text for the tests of output escaping. */
import fc from "fast-check";

/**
 * The characters that must never reach a terminal, log or service manager. The pattern shares no
 * code with the escaping function `escapeUnprintable`, so that it can test that function.
 */
export const CONTROL_CHARACTERS =
  // deno-lint-ignore no-control-regex -- these are what it is there for
  /[\0-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028\u2029\u202a-\u202e\u2066-\u2069]|(?<![\ud800-\udbff])[\udc00-\udfff]|[\ud800-\udbff](?![\udc00-\udfff])/;

const NASTY = [
  ..."\n\r\t\x1b\x00\x07\x08\x7f\x85\x9b\x9d\u2028\u2029\u202e\u2066\u200f\ud800\udfff",
  "\n  * Online: [ n1 n2 ]",
  "\x1b[31m",
  "\x1b]0;owned\x07",
  "\nMAINPID=1",
  ...'|"\\{}<>&%',
  "é漢🦀",
];

/** Hostile text that is never empty, so that a test can find it in the output. */
export const hostileText: fc.Arbitrary<string> = fc
  .array(fc.oneof(fc.constantFrom(...NASTY), fc.string({ maxLength: 4 })), { maxLength: 6 })
  .map((parts) => `x${parts.join("")}x`);
