/**
 * Defines the fallback directory for the script that provides Pacemaker's commands to resource
 * agents. The path has its own file, so that CLI commands can import it without loading `tools.ts`.
 */

/**
 * The directory for the script that gives resource agents commands such as `crm_attribute`. It is
 * used only if /run is mounted `noexec`. /var would not work, because hardened hosts mount it
 * `noexec` too.
 */
export const CRM_COMMANDS_FALLBACK_DIRECTORY = "/usr/local/libexec/hb";
