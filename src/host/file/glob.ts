/**
 * Matches a name against a shell pattern with fnmatch(3), by the rules of `find` and the shell. A
 * regular expression would backtrack, and could take hours for a long name.
 */
import { cString, libc } from "../system/libc.ts";

/** Source: fnmatch.h. */
const FNM_PATHNAME = 1;
const FNM_PERIOD = 4;

/** @param isPath true if a wildcard matches neither a slash nor a leading dot, as in a shell. */
export const matchesGlob = (pattern: string, text: string, isPath: boolean = false): boolean =>
  libc().fnmatch(cString(pattern), cString(text), isPath ? FNM_PATHNAME | FNM_PERIOD : 0) === 0;
