/**
 * The fallback directory of the agents' tool client. It is separate from `tools.ts`, so that
 * commands can import the path without loading the tools.
 */

/** Holds the agents' tool client if /run is `noexec`. Hardened hosts mount /var `noexec` too. */
export const TOOL_CLIENT_DIRECTORY = "/usr/local/libexec/hb";
