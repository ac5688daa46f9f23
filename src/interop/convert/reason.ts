/** The reason why a statement has no key in the new file. */
export interface Reason {
  readonly fate: "needless" | "left";
  /** The explanation for the administrator, in the format of `ConversionRemark.text`. */
  readonly text: string;
}

export const needless = (text: string): Reason => ({ fate: "needless", text });
export const left = (text: string): Reason => ({ fate: "left", text });

/** Builds a map from keywords to reasons. A key may list several keywords, separated by spaces. */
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
