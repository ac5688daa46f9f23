/** The trust rule as shell code, for a script or for a host without hb. */
import { shellCommand, shellProgram } from "../../base/mod.ts";
import TRUST from "./trust.sh" with { type: "text" };

/** Defines the shell function `is_trusted`. */
export const TRUST_FUNCTIONS: string = TRUST;

/** Shell code that succeeds if only root can change the file. */
export const trustShellCode = (path: string): string =>
  shellProgram(TRUST) + shellCommand(["is_trusted", path]);
