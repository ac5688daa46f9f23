/** Helpers that return a required value, or throw a `PcsError` if it is unavailable. */
import { throwPcsError } from "../../convert/mod.ts";
import type { Result } from "../../../base/mod.ts";
import type { ImitatedToolInvocation, PcsToolDependencies } from "../tool.ts";

export const requirePcsToolDependencies = ({ host }: ImitatedToolInvocation): PcsToolDependencies =>
  host ?? throwPcsError("the daemon cannot run this command; use hb tool pcs");

export const unwrapOrThrowPcsError = <Value>(result: Result<Value, string>): Value =>
  result.ok ? result.value : throwPcsError(result.problem);
