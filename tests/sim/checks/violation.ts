/** The error that the simulator throws if a safety or liveness rule is broken. */
export class Violation extends Error {
  override name = "Violation";
}

/**
 * Reduces a violation's message to its rule by removing names and numbers, so that the failures of
 * two runs can be compared.
 */
export function violatedRuleOf(violation: string): string {
  const [first = ""] = violation.split("\n");
  const named = first.replaceAll(/\b[nrug]\d+(?:_\d+)?(?::\d+)?\b/g, "·").replaceAll(/\d+/g, "·");
  return named.startsWith("not settled") ? (named.split(":")[0] ?? "") : named.slice(0, 100);
}
