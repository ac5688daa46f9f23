/** An administrator's actions on a fenced Redis pair, which leave a value in most saved fields. */
import { DemoLab, type LabNode, until } from "../../../../src/cli/demo/lab/mod.ts";
import { REDIS_DATA, RedisPair } from "../../databases/redis_pair.ts";
import { type Files, readFiles } from "./files.ts";

const TIMEOUT_MS = 120_000;

const RESOURCES = `
[[resource]]
name = "app"
agent = "ocf:heartbeat:Dummy"
monitor = "2s"
params = { state = "/run/app", fake = "red" }
[[resource]]
name = "batch"
agent = "ocf:heartbeat:Dummy"
[[resource]]
name = "legacy"
agent = "ocf:heartbeat:Dummy"
[[resource]]
name = "checked"
agent = "ocf:heartbeat:Dummy"
check = { command = ["/bin/true"], timeout = "30s" }
[[resource]]
name = "moved"
agent = "ocf:heartbeat:Dummy"
prefer = ["n2"]
`;

/** No server listens on this port of the node, so each alert stays undelivered. */
const ALERT = `[[alert]]
name = "ops"
webhook = "http://127.0.0.1:9/"
on = ["condition", "node"]
`;

/** Returns the files of n1. `/lab` replaces the path of the lab's temporary directory. */
export async function recordCluster(executable: string): Promise<Files> {
  const lab = await DemoLab.open({ hb: [executable], nodes: 2 });
  const n1 = lab.node(1);
  try {
    const pair = await RedisPair.start(lab);
    try {
      await waitUntil("the replica follows", async () => pair.replicates(...await pair.serving()));
    } finally {
      await pair.writer.stop();
    }
    await changeSettings(n1);
    await causeFailures(pair);
    await hb(n1, "maintenance on");
    await hb(n1, `tool pcs cluster cib ${n1.state}/cib.xml`);
    await n1.stop();
    const files = await readFiles(n1, n1.state);
    files.set("hb-position.json", await n1.shell(`cat ${REDIS_DATA}/hb-position.json`));
    return new Map(
      [...files].map(([name, text]) => [name, text.replaceAll(lab.directory, "/lab")]),
    );
  } catch (cause) {
    console.error(await n1.diagnostics());
    throw cause;
  } finally {
    await lab.close();
  }
}

async function changeSettings(n1: LabNode): Promise<void> {
  const config = (await Deno.readTextFile(`${n1.directory}/cluster.toml`))
    .replace("[cluster]", "$&\nauto_failback = true");
  await Deno.writeTextFile(`${n1.directory}/new.toml`, config + RESOURCES + ALERT);
  await hb(n1, `apply ${n1.directory}/new.toml`);
  await hb(n1, "attribute n1 site north");
  await hb(n1, "ban app n2");
  await hb(n1, "stop batch");
  await n1.sees("moved", "n2", TIMEOUT_MS);
  await hb(n1, "move moved n1");
  await hb(n1, "standby n2");
  for (const unit of ["vip", "app", "legacy"]) await n1.sees(unit, "n1", TIMEOUT_MS);
  await hb(n1, "unmanage legacy");
}

async function causeFailures(pair: RedisPair): Promise<void> {
  const [n1, n2] = pair.nodes as [LabNode, LabNode];
  const succeeds = (script: string): Promise<boolean> =>
    n1.shell(script).then(() => true, () => false);
  const awaitSaved = (file: string, text: string): Promise<boolean> =>
    waitUntil(`${file} contains ${text}`, () => succeeds(`grep -q '${text}' ${n1.state}/${file}`));

  await n1.shell("rm /run/app");
  await waitUntil("app restarts", () => succeeds("test -e /run/app"));
  pair.withoutPower.add(n2);
  await pair.crash(n2);
  await awaitSaved("history.jsonl", '"kind":"fenced"');
  await awaitSaved("conditions.json", '"code"');
  await awaitSaved("outbox.json", '"condition"');
}

const hb = (node: LabNode, words: string): Promise<string> =>
  node.shell(`${node.executable[0]} ${words}`);

const waitUntil = (what: string, check: () => Promise<boolean>): Promise<boolean> =>
  until(what, TIMEOUT_MS, check, undefined, 500);
