/** Aborts a list of changes. `applyCibChanges` returns the message as the problem. */
export class CibChangeError extends Error {}
