/**
 * Defines the fallback directory for the script that provides Pacemaker's commands to resource
 * agents. The path has its own file, so that CLI commands can import it without loading `tools.ts`.
 */

/**
 * The fallback directory for the script that provides `crm_attribute` and similar commands to
 * resource agents. It is used only if /run is mounted `noexec`. It is not under /var, because
 * hardened hosts mount /var `noexec` too.
 */
export const CRM_COMMANDS_FALLBACK_DIRECTORY = "/usr/local/libexec/hb";
