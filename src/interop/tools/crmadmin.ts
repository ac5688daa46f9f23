/** crmadmin: prints the DC, lists the nodes, and checks that a node responds. */
import { isMember } from "../../views/status/mod.ts";
import { has, lastOf, type Options, type Spellings, valueOf, withOptions } from "./options.ts";
import { retry } from "./retry.ts";
import { type Call, Exit, fail, lacks, type Outcome, withStatus } from "./tool.ts";

const SPELLINGS: Spellings = {
  dc: "D dc_lookup",
  "nodes?": "N nodes",
  "status=": "S status",
  daemon: "P pacemakerd",
  election: "E election",
  "stop=": "K kill",
  "timeout=": "t timeout",
  bash: "B bash-export",
  quiet: "q quiet",
  verbose: "V verbose",
};

const COMMANDS = ["dc", "nodes", "status", "daemon", "election", "stop"] as const;

export const crmadmin = withOptions(SPELLINGS, async (options, call): Promise<Outcome> => {
  const command = lastOf(options, COMMANDS);
  if (command === undefined) return fail(call, Exit.usage, "Must specify a command option");
  if (command === "election") return lacks(call, "forcing a DC election", "hb move or hb standby");
  if (command === "stop") return lacks(call, "crmadmin --kill", "systemctl stop hb on that node");
  if (command === "status") return await ping(options, call);
  return await withStatus(call, ({ snapshot }) => {
    const say = (quiet: string, full: string) => call.print(has(options, "quiet") ? quiet : full);
    const { coordinator, nodes } = snapshot;
    switch (command) {
      case "dc":
        say(coordinator ?? "", `Designated Controller is: ${coordinator ?? "not yet elected"}`);
        return Exit.ok;
      case "nodes":
        nodes.forEach(({ name }, index) => {
          const line = `cluster node: ${name} (${index + 1})`;
          call.print(has(options, "bash") ? `export ${name}=${index + 1}` : line);
        });
        return Exit.ok;
      case "daemon":
        say("running", "Status of hb: 'hb is running'");
        return Exit.ok;
    }
  });
});

/**
 * Waits for a new heartbeat from the node. Membership does not prove that it is alive, because a
 * crashed node remains a member for deadtime.
 */
function ping(options: Options, call: Call): Promise<Outcome> {
  const name = valueOf(options, "status") ?? "";
  return retry(options, call, async (elapsed) => {
    const status = await call.status();
    if (!status.ok) return fail(call, Exit.disconnected, status.problem);
    const { nodes, coordinator } = status.value.snapshot;
    const node = nodes.find((each) => each.name as string === name);
    if (node === undefined) return fail(call, Exit.noSuch, `Unknown node ${name}`);
    if (!isMember(node)) return fail(call, Exit.error, `${name} is ${node.standing}`);
    if (node.heardAgo !== null && node.heardAgo >= elapsed) return `no heartbeat from ${name}`;
    const state = node.name === coordinator ? "S_IDLE" : "S_NOT_DC";
    call.print(has(options, "quiet") ? state : `Controller on ${name} in state ${state}: ok`);
    return Exit.ok;
  });
}
