/** Redis with its default saving, under the unmodified agent and hb's default reactions. */
import type { DemoLab, LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { Pair } from "./pair.ts";
import { Writer } from "./writer.ts";

/** Debian's redis-server is a link to this program, and its package would start a service. */
const SERVER = "/usr/bin/redis-check-rdb";

export const REDIS_PROGRAMS = {
  "redis-cli": "redis-tools",
  "/usr/lib/ocf/resource.d/heartbeat/redis": "resource-agents",
};

const INSTALL = `mount -t tmpfs -o mode=755 none /var/lib
install -d -o nobody /var/lib/redis
ln -s ${SERVER} /var/lib/redis/redis-server
printf 'dir /var/lib/redis\\nprotected-mode no\\n' >/var/lib/redis/redis.conf
printf '10.77.0.1 n1\\n10.77.0.2 n2\\n' | cat /etc/hosts - >/var/lib/hosts
mount --bind /var/lib/hosts /etc/hosts`;

const configFor = (fenceCommand: string): string =>
  `node = [{ name = "n1" }, { name = "n2" }]
link = [{ kind = "ucast", interface = "eth0", addresses = { n1 = "10.77.0.1", n2 = "10.77.0.2" } }]
fence = [{ name = "power", agent = "command", command = ["${fenceCommand}"] }]
clone = [{ name = "db-cluster", of = "redis", promotable = true, notify = true }]
colocation = [{ resource = "vip", with = "db-cluster:promoted" }]
order = [{ first = "db-cluster:promote", then = "vip:start" }]
[cluster]
name = "db"
keepalive = "1s"
deadtime = "10s"
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "${SERVICE_ADDRESS}/24" }
[[resource]]
name = "redis"
agent = "ocf:heartbeat:redis"
monitor = "5s"
params = { bin = "/var/lib/redis/redis-server", config = "/var/lib/redis/redis.conf", user = "nobody" }
`;

const CLIENT = ["redis-cli", "-e", "-h", SERVICE_ADDRESS];

class SetWriter extends Writer {
  protected override insert(number: number): readonly string[] {
    return [...CLIENT, "sadd", "written", String(number)];
  }

  protected override select(): readonly string[] {
    return [...CLIENT, "smembers", "written"];
  }
}

export class RedisPair extends Pair {
  readonly program = "redis-check-rdb";
  readonly writer: Writer = new SetWriter(this.lab, 200);

  static async start(lab: DemoLab): Promise<RedisPair> {
    await Promise.all(lab.nodes.map((node) => node.shell(`set -e; ${INSTALL}`)));
    return await new RedisPair(lab).start(configFor);
  }

  override async replicates(_: LabNode, other: LabNode): Promise<boolean> {
    return (await other.shell("redis-cli info || true")).includes("master_link_status:up");
  }

  override async storedOn(node: LabNode): Promise<readonly number[]> {
    return (await node.shell("redis-cli -e smembers written")).trim().split("\n").map(Number);
  }
}
