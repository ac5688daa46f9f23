/**
 * Defines the fallback directory for the script that provides Pacemaker's commands to resource
 * agents. The path has its own file, so that CLI commands can import it without loading `tools.ts`.
 */

/**
 * Holds the script behind `crm_attribute` and the agents' other commands if /run is mounted
 * `noexec`. It is not in /var, because hardened hosts mount /var `noexec` too.
 */
export const AGENT_TOOLS_FALLBACK_DIRECTORY = "/usr/local/libexec/hb";
