/** The result of a failed attempt to deliver an alert. */
export interface Refusal {
  readonly why: string;
  /**
   * - `final`: a retry cannot succeed, or could repeat the alert.
   * - `outage`: the recipient is unavailable.
   * - `unclear`: the recipient is unavailable, or fails only on this alert.
   */
  readonly kind: "final" | "outage" | "unclear";
}
