/** The reason why a setting of the input has no key in the generated cluster.toml. */
export interface OmissionReason {
  readonly fate: "needless" | "left";
  /** The explanation for the administrator, in the format of `ConversionDiagnostic.text`. */
  readonly text: string;
}

export const reasonNotNeeded = (text: string): OmissionReason => ({ fate: "needless", text });
export const reasonNotConverted = (text: string): OmissionReason => ({ fate: "left", text });

/**
 * Builds a map from each keyword to the reason why it is omitted from cluster.toml. A key in the
 * argument objects may list several keywords, separated by spaces.
 */
export const omissionReasonsByKeyword = (
  ofNeedless: Readonly<Record<string, string>>,
  ofLeft: Readonly<Record<string, string>>,
): ReadonlyMap<string, OmissionReason> =>
  new Map(
    ([[ofNeedless, reasonNotNeeded], [ofLeft, reasonNotConverted]] as const).flatMap((
      [texts, reason],
    ) =>
      Object.entries(texts).flatMap(([words, text]) =>
        words.split(" ").map((word) => [word, reason(text)] as const)
      )
    ),
  );
