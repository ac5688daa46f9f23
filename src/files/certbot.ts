/**
 * The layout of certbot's directory. Each renewal adds a version of the *numbered* files, and points
 * the links in `live` to it.
 */

/** Matches a path in the directories that grow with each renewal. awk can read it too. */
export const CERTBOT_HISTORY = "/letsencrypt/(archive|csr|keys)/";

/** The directories that certbot prunes or rewrites by itself. A server reads only `live`. */
export const CERTBOT_BOOKKEEPING: readonly string[] = ["archive", "csr", "keys", "renewal"];

/** Returns patterns, as in `compare_exclude`, if the path is certbot's directory. */
export const certbotBookkeepingIn = (path: string): readonly string[] =>
  /\/letsencrypt\/*$/.test(path) ? CERTBOT_BOOKKEEPING.map((name) => `*/letsencrypt/${name}`) : [];

/** Returns `live` for a path in `/etc/letsencrypt/live`, and "" outside certbot's directories. */
export const certbotDirectoryOf = (path: string): string =>
  /\/letsencrypt\/(\w+)\//.exec(path)?.[1] ?? "";

/** `certbot renew --dry-run` registers such an account on the node where it runs. */
export const isStagingAccount = (path: string): boolean =>
  /\/letsencrypt\/accounts\/acme-staging[^/]*(\/|$)/.test(path);

/** Patterns as in `compare_exclude`. */
export const NUMBERED_FILES: readonly string[] = [
  "*/letsencrypt/archive/*/*[0-9].pem",
  "*/letsencrypt/csr/[0-9]*_csr-certbot.pem",
  "*/letsencrypt/keys/[0-9]*_key-certbot.pem",
];

export const isNumbered = (path: string): boolean =>
  /\/letsencrypt\/(archive\/.*\/.*\d|csr\/\d.*_csr-certbot|keys\/\d.*_key-certbot)\.pem$/.test(
    path,
  );

export const mayHoldNumbered = (directory: string): boolean =>
  /\/letsencrypt\/(archive\/.+|csr|keys)$/.test(directory);

/** Returns 12 for `cert12.pem` and for `0012_key-certbot.pem`. */
export const numberOf = (name: string): number => Number(/^\d+(?=_)|\d+(?=\.pem$)/.exec(name)?.[0]);
