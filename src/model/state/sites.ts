/**
 * A *site* is something that clients request from a server: a host name on a port, or a DNS zone.
 * hb cannot know which answer is right, so it only compares answers: between the nodes, and before
 * and after a deployment.
 */
import * as v from "valibot";
import type { ResourceId } from "../names.ts";
import {
  brandedNameSchema,
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
  wholeNumberSchemaUpTo,
} from "../schema.ts";

/** The most sites of one server that hb requests. */
export const MAX_SITES = 5000;

export const SITE_SCHEMA = v.object({
  scheme: v.picklist(["http", "https", "dns"]),
  /** The host name or zone. The empty zone is the root, which needs recursion. */
  name: v.string(),
  /** An address on which the server listens. It is loopback in place of a wildcard. */
  address: v.string(),
  port: wholeNumberSchemaUpTo(65_535),
  /** The zone's serial comes from a file, so all nodes should have the same. */
  hasSerial: v.optional(v.literal(true)),
});
export interface Site extends Infer<typeof SITE_SCHEMA> {}

const USUAL_PORTS = { http: 80, https: 443 };

export const describeSite = ({ scheme, name, port }: Site): string =>
  scheme === "dns"
    ? name === "" ? "recursion" : `the zone ${name}`
    : `${scheme}://${name}${port === USUAL_PORTS[scheme] ? "" : `:${port}`}`;

export const keyOfSite = ({ scheme, name, address, port }: Site): string =>
  `${scheme} ${name} ${address} ${port}`;

/** Reads a peer's key. */
export function siteOfKey(key: string): Site | null {
  const [, scheme, name, address, port] = /^(\w+) ([\w./-]*) ([\da-f.:]+) (\d+)$/.exec(key) ?? [];
  const parsed = v.safeParse(SITE_SCHEMA, { scheme, name, address, port: Number(port) });
  return parsed.success ? parsed.output : null;
}

/** The key of the page that an address's check names. */
export const CHECKED_PAGE = "";

/** The classes of a fault. A site that rejects its home page may still serve other pages. */
export const [REJECTS, FAILS] = [1, 2];

/** An empty answer means that the site works. */
const SITE_ANSWER = v.object({
  fault: v.optional(wholeNumberSchemaUpTo(FAILS)),
  serial: v.optional(WHOLE_NUMBER_SCHEMA),
  /** Describes the site and its answer, if it has a fault or a serial. */
  text: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
  /** Only a peer's configuration names the site. */
  isForeign: v.optional(v.literal(true)),
  /** The answer has changed, and has yet to repeat. */
  isNew: v.optional(v.literal(true)),
  /** The answer is new, and the site worked before. */
  worked: v.optional(v.literal(true)),
});
export interface SiteAnswer extends Infer<typeof SITE_ANSWER> {}

export const SITE_ANSWERS_SCHEMA = v.object({
  /** A server, or an address whose check names its page. */
  resource: brandedNameSchema<ResourceId>(),
  /** By the site's key. Null is unknown. */
  answers: v.array(v.tuple([LENGTH_LIMITED_TEXT_SCHEMA, v.nullable(SITE_ANSWER)])),
});
export interface SiteAnswers extends Infer<typeof SITE_ANSWERS_SCHEMA> {}

/**
 * The resources whose sites a node compares now. Each has the keys of the sites on which a peer
 * disagrees, and of those that only a peer's configuration names.
 */
export type SiteInterest = ReadonlyMap<
  ResourceId,
  Readonly<Record<"disputed" | "foreign", readonly string[]>>
>;

/** Serials wrap around (RFC 1982). */
export function isWorseAnswer(one: SiteAnswer, other: SiteAnswer): boolean {
  return one.serial === undefined || other.serial === undefined
    ? (one.fault ?? 0) > (other.fault ?? 0)
    : ((other.serial - one.serial) | 0) > 0;
}

export const areEqualAnswers = (one: SiteAnswer, other: SiteAnswer): boolean =>
  one.fault === other.fault && one.serial === other.serial;
