/** Accessors that turn a failure into the error of a pcs command. */
import { reject } from "../../convert/mod.ts";
import type { Result } from "../../../base/mod.ts";
import type { Call, PcsHost } from "../tool.ts";

export const hostOf = ({ host }: Call): PcsHost =>
  host ?? reject("the daemon cannot run this command; use hb tool pcs");

export const valueOf = <Value>(result: Result<Value, string>): Value =>
  result.ok ? result.value : reject(result.problem);
