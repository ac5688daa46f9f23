/**
 * Describes a Pacemaker command that a resource agent ran and hb refused. hb logs such calls
 * itself, because agents often discard the error message.
 */
import * as v from "valibot";
import {
  brandedNameSchema,
  findSecretsInParams,
  type Infer,
  isSecretParameterName,
  redactSecretsInText,
  type ResourceId,
} from "../../../model/mod.ts";

export const REFUSED_PACEMAKER_COMMAND_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** The tool's name and its arguments. */
  command: v.array(v.string()),
  status: v.number(),
  errors: v.array(v.string()),
});
export interface RefusedPacemakerCommand extends Infer<typeof REFUSED_PACEMAKER_COMMAND_SCHEMA> {}

/**
 * Matches the options of Pacemaker commands that specify a new value, such as `-v` and `--update`.
 */
const VALUE_OPTION = /^(?:-[vUB]|--(?:update(?:-both)?|attr-value|parameter-value)=?)/;

/**
 * Describes, for the log, an agent's call of a Pacemaker command that hb refused. Secrets are
 * redacted.
 * @param secrets the secret values in the resource's parameters.
 */
export function describeRefusedPacemakerCommand(
  { command, status, errors }: RefusedPacemakerCommand,
  secrets: readonly string[],
): string {
  const values = command.flatMap((argument, index) =>
    VALUE_OPTION.test(argument)
      ? argument.replace(VALUE_OPTION, "") || (command[index + 1] ?? [])
      : []
  );
  const name = command.some(isSecretParameterName) ? "secret" : "value";
  const passed = values.flatMap((value) => findSecretsInParams({ [name]: value }));
  const text = `${command.join(" ")} exited with ${status}: ${errors.join("; ")}`;
  return redactSecretsInText(
    text,
    [...secrets, ...passed].sort((one, other) => other.length - one.length),
  );
}
