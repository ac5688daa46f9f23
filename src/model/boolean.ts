/** Reads a boolean as Pacemaker and Heartbeat do. Returns null for any other text. */
export function parsePacemakerBoolean(text: string | null | undefined): boolean | null {
  if (/^(true|on|yes|y|1)$/i.test(text ?? "")) return true;
  return /^(false|off|no|n|0)$/i.test(text ?? "") ? false : null;
}

export const parsesAsBooleanTrue = (text: string | null | undefined): boolean =>
  parsePacemakerBoolean(text) === true;
