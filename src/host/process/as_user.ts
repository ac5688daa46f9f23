/** Shell code that executes a program as another user. */

/** The exit status if the user does not exist: EX_NOUSER of sysexits(3). */
export const EXIT_NO_SUCH_USER = 67;

/**
 * Executes "$@" as $USER, with the user's groups and home directory, and without a PAM session.
 * $GROUP, if set, replaces the primary group.
 */
export const EXEC_AS_USER_SCRIPT = `uid=$(id -u -- "$USER") || exit ${EXIT_NO_SUCH_USER}
gid=\${GROUP:-$(id -g -- "$USER")}
HOME=$(getent passwd "$uid" | cut -d: -f6)
export HOME
[ "$uid" != "$(id -u)" ] || [ -n "$GROUP" ] || exec "$@"
exec setpriv --reuid "$uid" --regid "$gid" --groups "$(id -G -- "$USER" | tr ' ' ,)" -- "$@"`;
