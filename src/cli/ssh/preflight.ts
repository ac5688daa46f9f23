/** Prepares a preflight for a host that a command reaches by its shell. */
import { preflightShellCode } from "../../daemon/mod.ts";
import { type FailingShell, findUserInfluence, readFileList } from "../../files/mod.ts";
import {
  isSyntaxTest,
  type ResourceConfig,
  UNKNOWN_INFLUENCE,
  type UserInfluence,
} from "../../model/mod.ts";
import type { RootShellHost } from "./host.ts";

type Test = Pick<ResourceConfig, "agent" | "compare"> & { readonly preflight: readonly string[] };

class LimitError extends Error {}

/** Returns shell code that runs the preflight as the daemon does. */
export const confinedPreflight = async (host: RootShellHost, test: Test): Promise<string> =>
  preflightShellCode(
    test.agent,
    test.preflight,
    isSyntaxTest(test.preflight) ? await readInfluence(host, test) : null,
  );

export async function readInfluence(host: RootShellHost, test: Test): Promise<UserInfluence> {
  const shell: FailingShell = {
    run: (script) => host.run(script),
    succeeds: (script) => host.succeeds(script),
    read: (path) => host.read(path),
    fail: (problem) => {
      throw new LimitError(problem);
    },
  };
  try {
    const list = await readFileList(shell, test, () => Promise.resolve([]));
    return (await findUserInfluence(shell, list, test.preflight, test.compare ?? [])).influence;
  } catch (error) {
    if (error instanceof LimitError) return UNKNOWN_INFLUENCE;
    throw error;
  }
}
