/**
 * `if_insecure`, which is keepalived's `enable_script_security`: root does not run a program that
 * another user can modify. A shell tests that before each run, because the path may be on a hung mount.
 */
import { shellProgram } from "../../base/mod.ts";
import { TRUST_FUNCTIONS } from "../../files/paths/mod.ts";

export const INSECURE = "Insecure script: hb does not run it as root";

/** Shell code that exits if $USER is root, and the program "$1" is missing or not trusted. */
export const REFUSE_INSECURE: string = `${shellProgram(TRUST_FUNCTIONS)}
if [ "$(id -u -- "$USER" 2>/dev/null)" = 0 ]; then
  found=$(command -v -- "$1") || { echo "$1: not found"; exit 127; }
  case $found in /*) ;; */*) found=$PWD/$found ;; *) found=/ ;; esac
  is_trusted "$found" || { echo "${INSECURE}. Let only root modify $found and its directories"; exit 126; }
fi`;
