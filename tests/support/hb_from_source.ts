/** The command that runs the checkout's hb, also as a child that inherits no environment. */
import { fileURLToPath } from "node:url";

export const HB_FROM_SOURCE: readonly string[] = [
  "env",
  ...Object.entries(Deno.env.toObject())
    .filter(([name]) => /^(HOME|DENO_DIR|XDG_CACHE_HOME)$/.test(name))
    .map(([name, value]) => `${name}=${value}`),
  ...[Deno.execPath(), "run", "-A", "--no-check"],
  fileURLToPath(new URL("../../main.ts", import.meta.url)),
];
