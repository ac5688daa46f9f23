/** `crm ra`: lists and describes the installed agents. */
import { PcsError, throwPcsError } from "../convert/mod.ts";
import {
  AGENT_STANDARDS,
  formatPcsAgentDescription,
  listAgentTypes,
  listOcfProviders,
} from "./agent_catalog.ts";
import {
  type ImitatedToolInvocation,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
} from "./tool.ts";

export type CrmRaSubcommand = "classes" | "list" | "providers" | "info";

export async function runCrmRa(
  query: CrmRaSubcommand,
  words: readonly string[],
  call: ImitatedToolInvocation,
): Promise<number> {
  try {
    call.print(await answer(query, words, call));
    return ToolExitStatus.ok;
  } catch (error) {
    if (error instanceof PcsError) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.error, error.message);
    }
    throw error;
  }
}

async function answer(
  query: CrmRaSubcommand,
  words: readonly string[],
  call: ImitatedToolInvocation,
): Promise<readonly string[]> {
  const [name = ""] = words;
  switch (query) {
    case "classes": {
      const ocf = `ocf / ${(await listOcfProviders(call)).join(" ")}`;
      return [...AGENT_STANDARDS, "stonith"].toSorted().map((one) => one === "ocf" ? ocf : one);
    }
    case "list":
      return await listAgentTypes(call, words.join(":"));
    case "providers":
      return await listOcfProviders(call, name);
    case "info":
      if (words.length > 1) throwPcsError("write the agent as CLASS:PROVIDER:TYPE");
      // crm's default class and provider are ocf:heartbeat.
      return await formatPcsAgentDescription(
        call,
        name.replace(/^(?:ocf:)?(?=[^:]+$)/, "ocf:heartbeat:"),
        false,
      );
  }
}
