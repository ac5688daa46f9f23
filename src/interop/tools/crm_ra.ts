/** `crm ra`: lists and describes the installed agents. */
import { PcsError, reject } from "../convert/mod.ts";
import { agentTypes, describeAgent, providers, STANDARDS } from "./agent_catalog.ts";
import { type Call, Exit, fail } from "./tool.ts";

export type AgentQuery = "classes" | "list" | "providers" | "info";

export async function crmRa(
  query: AgentQuery,
  words: readonly string[],
  call: Call,
): Promise<number> {
  try {
    call.print(await answer(query, words, call));
    return Exit.ok;
  } catch (error) {
    if (error instanceof PcsError) return fail(call, Exit.error, error.message);
    throw error;
  }
}

async function answer(
  query: AgentQuery,
  words: readonly string[],
  call: Call,
): Promise<readonly string[]> {
  const [name = ""] = words;
  switch (query) {
    case "classes": {
      const ocf = `ocf / ${(await providers(call)).join(" ")}`;
      return [...STANDARDS, "stonith"].toSorted().map((one) => one === "ocf" ? ocf : one);
    }
    case "list":
      return await agentTypes(call, words.join(":"));
    case "providers":
      return await providers(call, name);
    case "info":
      if (words.length > 1) reject("write the agent as CLASS:PROVIDER:TYPE");
      // crm's default class and provider are ocf:heartbeat.
      return await describeAgent(
        call,
        name.replace(/^(?:ocf:)?(?=[^:]+$)/, "ocf:heartbeat:"),
        false,
      );
  }
}
