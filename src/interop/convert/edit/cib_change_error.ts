/**
 * Thrown if a change in Pacemaker's model cannot be applied to cluster.toml. `applyCibChanges`
 * catches it, rejects all changes and returns the message.
 */
export class CibChangeError extends Error {}
