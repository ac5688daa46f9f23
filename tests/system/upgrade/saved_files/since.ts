/** Orders the releases. Unlike the product's `precedesRelease`, it accepts the latest one. */
import { ALL_RELEASES, type Release } from "../release.ts";

/** True if `release` is `first` or a later release. */
export const isSince = (release: Release, first: Release): boolean =>
  ALL_RELEASES.indexOf(release) >= ALL_RELEASES.indexOf(first);
