/** The reason why a statement has no key in the new file. */
export interface Reason {
  readonly fate: "needless" | "left";
  /** As in a `Remark`. */
  readonly text: string;
}

export const needless = (text: string): Reason => ({ fate: "needless", text });
export const left = (text: string): Reason => ({ fate: "left", text });

/** Reasons by the words of an old file. Words that share one stand in one key, with blanks between. */
export const reasonsFor = (
  ofNeedless: Readonly<Record<string, string>>,
  ofLeft: Readonly<Record<string, string>>,
): ReadonlyMap<string, Reason> =>
  new Map(
    ([[ofNeedless, needless], [ofLeft, left]] as const).flatMap(([texts, reason]) =>
      Object.entries(texts).flatMap(([words, text]) =>
        words.split(" ").map((word) => [word, reason(text)] as const)
      )
    ),
  );
