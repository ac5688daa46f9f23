/** The options that choose how the nodes fence each other. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { CommandOption, ParsedArgs } from "../../command.ts";

export interface FencingChoice {
  readonly fencing?: "manual" | "off";
}

export const FENCING_OPTIONS: readonly CommandOption[] = [{
  name: "fencing",
  value: "manual|off",
  help: "Without fence devices: wait for hb fence confirm, or risk two copies",
}];

export function readFencing({ values }: ParsedArgs): Result<FencingChoice, string> {
  const fencing = values.get("fencing");
  return fencing === undefined || fencing === "manual" || fencing === "off"
    ? ok({ fencing })
    : refuse("--fencing must be manual or off; add real devices with hb fence add");
}
