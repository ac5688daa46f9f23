/**
 * Observations: facts about a host that matter only in comparison with the other nodes, namely its
 * ports, its firewall, its routes, its files, its sites and its disks. The planner reads only the disks.
 */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import {
  brandedNameSchema,
  GENERATION_SCHEMA,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  LENGTH_LIMITED_TEXT_SCHEMA,
  nameKeyedRecordSchema,
  WHOLE_NUMBER_SCHEMA,
  wholeNumberSchemaUpTo,
} from "../schema.ts";
import { VERSION_VECTOR_SCHEMA } from "./deployment.ts";
import { DISK_SCHEMA } from "./disk.ts";
import { SITE_ANSWERS_SCHEMA } from "./sites.ts";

const RESOURCE_PORT = {
  resource: brandedNameSchema<ResourceId>(),
  protocol: v.picklist(["tcp", "udp"]),
  port: wholeNumberSchemaUpTo(65_535),
};

const SERVICE_PORT = v.object({
  ...RESOURCE_PORT,
  address: LENGTH_LIMITED_NAME_SCHEMA,
  /** True if a program outside the unit listens there too, so the unit can evidently share it. */
  shared: v.boolean(),
});
/** A socket on which a running resource listens. */
export interface ServicePort extends Infer<typeof SERVICE_PORT> {}

const FIREWALL_VERDICT = v.object({
  ...RESOURCE_PORT,
  /** The firewalld zone that closes the port, or null if the port is open. */
  closedIn: v.nullable(LENGTH_LIMITED_NAME_SCHEMA),
});
export interface FirewallVerdict extends Infer<typeof FIREWALL_VERDICT> {}

const LISTED_FILES = v.array(v.object({
  path: LENGTH_LIMITED_TEXT_SCHEMA,
  digest: LENGTH_LIMITED_NAME_SCHEMA,
  /** The file may belong to this host. */
  mayDiffer: v.optional(v.boolean()),
}));

const FILE_DIGESTS = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** Identifies the key and the selection of files. Digests are comparable only if it is equal. */
  basis: LENGTH_LIMITED_NAME_SCHEMA,
  /** One digest for each bucket. A file's path determines its bucket. */
  buckets: v.array(LENGTH_LIMITED_NAME_SCHEMA),
  /** The node omits unused leftovers if all its peers do. Releases up to 0.7.0 hash them. */
  omitsLeftovers: v.optional(v.boolean()),
  /** 2, or absent up to 0.8.0, which knows no slices and follows the links of all users. */
  format: v.optional(WHOLE_NUMBER_SCHEMA),
  /** The node lacks a deployment, and that is no longer in progress. */
  isBehind: v.optional(v.boolean()),
  /**
   * The server runs with these files, or has long run with older ones than a peer that does.
   * Absent in any other case.
   */
  load: v.optional(v.picklist(["current", "outdated"])),
  /** The deployments whose files the node has. Absent if that is unknown, as with hb 0.5.0. */
  received: v.optional(VERSION_VECTOR_SCHEMA),
  /** The buckets with a lasting difference. `files` is null if the report has no room for them. */
  differing: v.array(v.object({
    bucket: WHOLE_NUMBER_SCHEMA,
    files: v.nullable(LISTED_FILES),
    /** The digests of a long bucket's slices. The engine's `file_buckets.ts` defines the terms. */
    slices: v.optional(LENGTH_LIMITED_NAME_SCHEMA),
    /** All files in the cells below `end` whose slices are all in `mask`. */
    suspects: v.optional(
      v.object({ mask: WHOLE_NUMBER_SCHEMA, end: WHOLE_NUMBER_SCHEMA, files: LISTED_FILES }),
    ),
  })),
});
export interface FileDigests extends Infer<typeof FILE_DIGESTS> {}

/** A virtual IP whose prefix is wider than the subnet of the host. */
const WIDE_PREFIX = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** The address with its configured prefix length. */
  address: LENGTH_LIMITED_TEXT_SCHEMA,
  hostPrefix: WHOLE_NUMBER_SCHEMA,
  /** The command that corrects the prefix. */
  command: LENGTH_LIMITED_TEXT_SCHEMA,
});
export interface WidePrefix extends Infer<typeof WIDE_PREFIX> {}

const DEFAULT_ROUTE = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** True if the route uses the virtual IP's interface, and false if the host has had none. */
  isPresent: v.boolean(),
});
/** The host's own default route for a virtual IP's clients. */
export interface DefaultRoute extends Infer<typeof DEFAULT_ROUTE> {}

const PAGE_ANSWER = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** Null if the page works. */
  failure: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
});
/** The answer of the page that an address's check names, once it is no longer new. */
export interface PageAnswer extends Infer<typeof PAGE_ANSWER> {}

export const OBSERVATIONS_SCHEMA = v.object({
  ports: v.array(SERVICE_PORT),
  /** A port is omitted if its state is unknown. */
  firewall: v.array(FIREWALL_VERDICT),
  files: v.array(FILE_DIGESTS),
  /** The files outside `compare` that a server's configuration names. Absent if empty. */
  namedFiles: v.optional(v.array(FILE_DIGESTS)),
  /**
   * The generation of each peer that had joined when the file scan began. Absent if no failback
   * compares files.
   */
  scannedAfter: v.optional(nameKeyedRecordSchema(GENERATION_SCHEMA, brandedNameSchema<NodeName>())),
  /** Describes each file or program that a key needs and the host lacks. Absent if empty. */
  missing: v.optional(v.array(LENGTH_LIMITED_TEXT_SCHEMA)),
  /** The paths in `compare` that the host lacks. Absent if empty, and up to 0.8.0. */
  absentPaths: v.optional(v.array(LENGTH_LIMITED_TEXT_SCHEMA)),
  /** Absent if empty. */
  widePrefixes: v.optional(v.array(WIDE_PREFIX)),
  /** Absent if empty. */
  pages: v.optional(v.array(PAGE_ANSWER)),
  /** The answers that are not in `pages`. Absent if empty. */
  sites: v.optional(v.array(SITE_ANSWERS_SCHEMA)),
  /** A route is omitted if it may come and go with the address. Absent if empty. */
  routes: v.optional(v.array(DEFAULT_ROUTE)),
  /** Absent if they are unknown, or if no resource can mount one. */
  disks: v.optional(v.array(DISK_SCHEMA)),
  /** Describes each limit or error that left the observations incomplete. */
  gaps: v.array(LENGTH_LIMITED_TEXT_SCHEMA),
});
export interface Observations extends Infer<typeof OBSERVATIONS_SCHEMA> {}
