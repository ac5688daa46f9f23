/** Aborts a list of changes. `applyCibChanges` returns the message as the problem. */
export class Refusal extends Error {}
