/** The reason why a setting of the input has no key in the generated cluster.toml. */
export interface SettingOmissionReason {
  readonly outcome: "needless" | "left";
  /** The explanation for the administrator: a sentence without a final full stop. */
  readonly text: string;
}

export const unnecessarySettingReason = (text: string): SettingOmissionReason => ({
  outcome: "needless",
  text,
});
export const unconvertedSettingReason = (text: string): SettingOmissionReason => ({
  outcome: "left",
  text,
});

/**
 * Builds a map from each keyword to the reason why it is omitted from cluster.toml. A key in the
 * argument objects may list several keywords, separated by spaces.
 */
export const omissionReasonsByKeyword = (
  ofNeedless: Readonly<Record<string, string>>,
  ofLeft: Readonly<Record<string, string>>,
): ReadonlyMap<string, SettingOmissionReason> =>
  new Map(
    ([[ofNeedless, unnecessarySettingReason], [ofLeft, unconvertedSettingReason]] as const).flatMap(
      (
        [texts, reason],
      ) =>
        Object.entries(texts).flatMap(([words, text]) =>
          words.split(" ").map((word) => [word, reason(text)] as const)
        ),
    ),
  );
