/** A configuration with every kind of secret. */
import { assert } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import type { ClusterConfig } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

export const EMPTY = `[cluster]\nname = "shop"\n${TWO_NODES}`;

/**
 * A configuration in which every secret begins with "Hush". The parameter `pin` is secret only
 * because the agent's meta-data declares it private.
 */
export const TOML = `${EMPTY}
[[template]]
name = "base"
agent = "ocf:heartbeat:Dummy"
params = { password = "HushTemplate" }
[[resource]]
name = "db"
template = "base"
preflight = ["/bin/test-db", "--password", "HushPreflight"]
check = { command = ["/bin/ping-db", "--token=HushCheck"] }
[resource.params]
pin = "HushPrivate"
options = "username=u,password=HushMount"
urls = "postgres://u:HushUrl@a/db,postgres://u:HushSecondUrl@b/db"
[[resource]]
name = "mail"
agent = "heartbeat:Mail::--password::HushArgument"
check = { http = "http://127.0.0.1/up?id=HushQuery", headers = { X-Id = "HushHeader" } }
[fencing]
panic = ["/bin/halt", "--token", "HushPanic"]
[[fence]]
name = "ipmi"
agent = "fence_ipmilan"
params = { ip = "10.0.0.5", passwd = "HushFence", pin = "HushFencePrivate" }
[[fence]]
name = "power"
agent = "command"
level = 2
command = ["/bin/power", "--password=HushPower"]
[[alert]]
name = "chat"
webhook = "https://chat.example.org/hooks/HushWebhook"
headers = { Authorization = "HushAuthorization" }
[[alert]]
name = "script"
command = "/bin/alert"
recipients = ["https://chat.example.org/hooks/HushRecipient"]
[[notify]]
resource = "db"
command = ["/bin/notify", "--secret", "HushNotify"]
[[run]]
command = ["/bin/watch", "--api-key", "HushRun"]
user = "nobody"
`;

export const METADATA =
  `<resource-agent><parameters><parameter name="pin" private="1"/></parameters>
</resource-agent>`;

export function parsed(text: string): ClusterConfig {
  const { config, problems } = parseConfig(text, "cluster.toml");
  assert(config !== null, JSON.stringify(problems));
  return config;
}
