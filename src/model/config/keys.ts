/** The secret keys that the nodes share, and the lines of their file. */
export interface Key {
  /** 1 to 32 of `A-Z a-z 0-9 . _ -`. While keys change it tells the old from the new. */
  readonly id: string;
  readonly secret: Uint8Array;
}

/** At least one key. The first signs this node's messages; messages signed by any of them are accepted. */
export type Keys = readonly [Key, ...Key[]];

/** The lines of a keys file. */
export const keyLines = (text: string): readonly string[] =>
  text.replace(/^\uFEFF/, "").split(/\r?\n/);

/** The words of a line: an ID and a SECRET; none where it is empty or a comment. */
export const keyWords = (line: string): readonly string[] =>
  line.replace(/#.*/, "").trim().split(/\s+/).filter((word) => word !== "");

/** @param digits an even number of hexadecimal ones. */
export const secretOf = (digits: string): Uint8Array =>
  Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** The first key of a file that has no problems; null: the file has no key. */
export function firstKey(text: string): Key | null {
  const [id, secret] = keyLines(text).map(keyWords).find(({ length }) => length > 0) ?? [];
  return id === undefined || secret === undefined ? null : { id, secret: secretOf(secret) };
}
