/**
 * Drops a byte order mark. The texts of cluster.toml and the keys file keep theirs, because hb
 * stores them, sends them to its peers and compares them with the files.
 */
export const withoutBom = (text: string): string => text.replace(/^\uFEFF/, "");
