/** Selects the generator for each load. */
import { drawRemovals } from "./address_removals.ts";
import { Random } from "../../src/base/mod.ts";
import { drawDeaf } from "./deaf_node.ts";
import { drawAdministration } from "./draw_administration.ts";
import { drawChanges } from "./draw_changes.ts";
import type { StoryLoad } from "./draw_config.ts";
import { drawHarsh, drawMany } from "./draw_harsh.ts";
import { drawLasting } from "./draw_lasting.ts";
import { drawLives } from "./draw_lives.ts";
import { withOverlaps } from "./draw_mixture.ts";
import { drawMtu } from "./draw_mtu.ts";
import { drawOrders } from "./draw_orders.ts";
import { drawOutages, drawRestarts } from "./draw_outages.ts";
import { drawRecoveries } from "./draw_recoveries.ts";
import { drawTransactions } from "./draw_transactions.ts";
import { withUnreadyNodes } from "./draw_unready.ts";
import { drawFocused } from "./focus.ts";
import { drawFrozen } from "./frozen_services.ts";
import { drawStory, type Story } from "./story.ts";

/** Generates the run for a load and a seed. Throws if hb rejects the generated configuration. */
export function drawStoryOf(load: StoryLoad, seed: number): Story {
  switch (load) {
    case "world":
      return drawStory(seed);
    case "lasting":
      return drawLasting(seed);
    case "replays":
    case "astray":
    case "wipes":
    case "reverts":
    case "twins":
    case "sleeps":
      return drawLives(seed, load);
    case "deaf":
      return drawDeaf(seed);
    case "harsh":
      return drawHarsh(seed);
    case "many":
      return drawMany(seed);
    case "changes":
      return drawChanges(seed);
    case "cuts":
    case "late":
    case "busy":
    case "fencing":
    case "arbiter":
      return drawFocused(seed, load);
    case "orders":
      return drawOrders(seed);
    case "administration":
      return drawAdministration(seed);
    case "transactions":
      return drawTransactions(seed);
    case "unready":
      return withUnreadyNodes(drawStoryOf(seed % 2 === 0 ? "world" : "late", seed));
    case "outages":
      return drawOutages(seed);
    case "restarts":
      return drawRestarts(seed);
    case "unexpiring":
      return withoutFailureTimeout(seed);
    case "frozen":
      return drawFrozen(seed);
    case "removals":
      return drawRemovals(seed);
    case "mtu":
      return drawMtu(seed);
    case "versions":
      return inTwoVersions(seed);
    case "recoveries":
      return drawRecoveries(seed);
    case "overlaps":
      return withOverlapping(seed);
  }
}

/** The loads that `versions` builds on, chosen because they restart daemons and break links. */
const BETWEEN_VERSIONS = ["world", "lasting", "replays", "astray", "wipes", "harsh"] as const;

function inTwoVersions(seed: number): Story {
  const load = BETWEEN_VERSIONS[seed % BETWEEN_VERSIONS.length] ?? "world";
  const story = drawStoryOf(load, seed);
  return { ...story, load: "versions", make: { ...story.make, versions: seed } };
}

/**
 * Generates a `world` run in which most groups and ungrouped resources may run on two nodes while
 * they move.
 */
function withOverlapping(seed: number): Story {
  const story = drawStory(seed);
  const { config } = story;
  const untied = { orders: [], orderSets: [], colocations: [], colocationSets: [] };
  const options = { ...config.options, placementStrategy: "default" as const };
  const drawn = withOverlaps({ ...config, ...untied, options }, new Random(seed), OFTEN);
  return { ...story, load: "overlaps", config: drawn };
}

function withoutFailureTimeout(seed: number): Story {
  const story = seed % 3 === 0 ? drawFrozen(seed) : drawStory(seed);
  const resources = story.config.resources.map((one) => ({ ...one, failureTimeout: 0 }));
  return { ...story, load: "unexpiring", config: { ...story.config, resources } };
}

const OFTEN = ["address", "overlap", "overlap"] as const;
