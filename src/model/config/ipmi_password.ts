/**
 * fence_ipmilan and its aliases pass the password in ipmitool's arguments, where every local user can
 * read it during each monitor. They have no other way, but they put `sudo_path` before the command.
 * A shell in that place appends `-E`, with which ipmitool reads the password from its environment.
 */
import { shellCommand } from "../../base/mod.ts";

type Params = Readonly<Record<string, string>>;

/** The agents strip a script's trailing white space. */
const PREFIX = 'export IPMITOOL_PASSWORD="$(eval "$0" | sed "s/[[:space:]]*$//")"; exec "$@" -E';

/** Returns the agent's parameters and environment. sudo or a wrapper could drop the latter. */
export function hideIpmiPassword(params: Params): { params: Params; env: Params } {
  const { password, passwd, password_script, passwd_script, ...others } = params;
  const [text, script] = [password ?? passwd, password_script ?? passwd_script];
  const isWrapped = Object.keys(others).some((key) => /sudo|ipmitool.path/.test(key));
  if ((script ?? text) === undefined || isWrapped) return { params, env: {} };
  const prefix = shellCommand(["/bin/sh", "-c", PREFIX, script ?? "printenv HB_PASSWORD"]);
  return {
    params: { ...others, use_sudo: "1", sudo_path: prefix },
    // The agents also remove a pair of quotes.
    env: text === undefined ? {} : { HB_PASSWORD: text.trimEnd().replace(/^"(.*)"$/, "$1") },
  };
}
