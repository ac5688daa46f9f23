/**
 * The `su` in the PATH of OCF agents. The real one would start Redis in a login session, which a
 * shutdown ends before hb has moved the primary. Other agents may need that session's environment.
 */
import { CHILD_PROCESS_PATH_DIRS } from "../../host/facts/host.ts";

export const SU_WRAPPER = `#!/bin/sh
find() { PATH=${CHILD_PROCESS_PATH_DIRS.join(":")} command -v "$1"; }
[ "$OCF_RESOURCE_TYPE" = redis ] && program=$(find runuser) || program=$(find su) || exit 127
exec "$program" "$@"
`;
