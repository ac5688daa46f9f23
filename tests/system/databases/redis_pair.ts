/** Redis with its default saving or an append-only file, under the unmodified agent. */
import type { DemoLab, LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { Layout } from "./layouts.ts";
import { type Action, numbersIn, Pair } from "./pair.ts";
import ROWS from "./redis_rows.sh" with { type: "text" };
import { Writer } from "./writer.ts";

/** Debian's redis-server is a link to this program, and its package would start a service. */
const SERVER = "/usr/bin/redis-check-rdb";

export const REDIS_PROGRAMS = {
  "redis-cli": "redis-tools",
  "/usr/lib/ocf/resource.d/heartbeat/redis": "resource-agents",
};

export const REDIS_DATA = "/var/lib/redis/data";

/** The numbers in the dumps and append-only files of the directories that match the pattern. */
export const rowsInFiles = (
  node: LabNode,
  pattern: string = REDIS_DATA,
): Promise<readonly number[]> => node.shell(`set -- ${pattern}\n${ROWS}`).then(numbersIn);

const INSTALL = `mount -t tmpfs -o mode=755 none /var/lib
install -d -o nobody /var/lib/redis ${REDIS_DATA}
ln -s ${SERVER} /var/lib/redis/redis-server
printf 'dir ${REDIS_DATA}\\nprotected-mode no\\nlogfile /var/lib/redis/log\\n' >/var/lib/redis/redis.conf
echo 'user app on nopass ~* +@all' >>/var/lib/redis/redis.conf
printf '10.77.0.1 n1\\n10.77.0.2 n2\\n10.77.0.3 n3\\n' | cat /etc/hosts - >/var/lib/hosts
mount --bind /var/lib/hosts /etc/hosts`;

const configFor = (
  fenceCommand: string,
): string => `link = [{ kind = "ucast", interface = "eth0", addresses = { n1 = "10.77.0.1", n2 = "10.77.0.2" } }]
clone = [{ name = "db-cluster", of = "redis", promotable = true, notify = true }]
colocation = [{ resource = "vip", with = "db-cluster:promoted" }]
order = [{ first = "db-cluster:promote", then = "vip:start" }]
[cluster]
name = "db"
keepalive = "1s"
deadtime = "10s"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[fence]]
name = "power"
nodes = ["n1", "n2"]
agent = "command"
command = ["${fenceCommand}"]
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

const APPEND_ONLY = "printf 'appendonly yes\\nappendfsync always\\n' >>/var/lib/redis/redis.conf";

const ACTIONS: Readonly<Record<Action, string>> = {
  breakLink: "redis-cli config set masterauth wrong; redis-cli client kill type master",
  // A stopped server has already lost the setting.
  restoreLink: "redis-cli config set masterauth '' || true",
  bulkLoad: "head -c 20M /dev/zero | redis-cli -e -x set bulk && redis-cli del bulk",
  failPromotion: "redis-cli -e acl setuser default -slaveof -replicaof",
  allowPromotion: "redis-cli acl setuser default +@all || true",
  deleteCopies: `rm -rf /var/lib/saved.* ${REDIS_DATA}/hb-kept-*`,
  printLog: "cat /var/lib/redis/log",
};

/** The client has its own user, so that it outlasts a change of the password. */
const CLIENT = ["redis-cli", "-e", "-h", SERVICE_ADDRESS, "--user", "app", "--pass", "any"];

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

  readonly service = "redis";
  readonly port = 6379;

  /** @param prepare returns a script that the node runs before hb starts. */
  static async start(
    lab: DemoLab,
    layout: Layout = "two",
    appendOnly = false,
    prepare = (_node: string) => "",
  ): Promise<RedisPair> {
    const install = `set -e; ${INSTALL}\n${appendOnly ? APPEND_ONLY : ""}`;
    await Promise.all(lab.nodes.map((node) => node.shell(`${install}\n${prepare(node.name)}`)));
    return await new RedisPair(lab, layout, layout === "two" && !appendOnly).start(configFor);
  }

  override run(node: LabNode, action: Action): Promise<string> {
    return node.shell(ACTIONS[action]);
  }

  override async isLinked(node: LabNode): Promise<boolean> {
    return (await node.shell("redis-cli info || true")).includes("master_link_status:up");
  }

  override replicates(_: LabNode, other: LabNode): Promise<boolean> {
    return this.isLinked(other);
  }

  override storedOn(node: LabNode): Promise<readonly number[]> {
    return node.shell("redis-cli -e smembers written").then(numbersIn);
  }

  override noteSaved(node: LabNode): Promise<unknown> {
    return node.shell(
      `find ${REDIS_DATA} -maxdepth 1 '(' -name dump.rdb -o -name appendonlydir ')' \\
      -exec cp -rt "$(mktemp -d /var/lib/saved.XXXXXX)" {} +`,
    );
  }

  override savedOn(node: LabNode): Promise<readonly number[]> {
    return rowsInFiles(node, "/var/lib/saved.*");
  }

  override keptOn(node: LabNode): Promise<readonly number[]> {
    return rowsInFiles(node, `${REDIS_DATA}/hb-kept-*`);
  }
}
