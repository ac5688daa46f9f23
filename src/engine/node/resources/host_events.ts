/**
 * Changes that hb detects on its host between two monitors. They trigger an immediate monitor or
 * clear a failure.
 */
import type { Executor } from "../../executor/mod.ts";
import type { Instant } from "../../../model/mod.ts";
import type { Input } from "../input.ts";

export type HostNews = Input & { readonly kind: "processEnded" | "addressInterface" };

export function takeHostNews(news: HostNews, executor: Executor, now: Instant): void {
  const isGood = news.kind === "addressInterface" && news.state === "up";
  if (isGood) executor.cleanUp(news.resource, "interfaceUp");
  else executor.suspect(news.resource, now);
}
