/** Clients that count every request. The lab's poller reports only the responses. */
import { assertEquals } from "@std/assert";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";

const CLIENTS = 2;
const BATCH = 200;
const REQUESTS = "curl -fsS --noproxy '*' --fail-early --max-time 10 --rate 50/s " +
  `'http://${SERVICE_ADDRESS}/[1-${BATCH}]'`;

/** Sends requests during `action`, and asserts that `node` has answered each one. */
export async function underLoad<Value>(
  lab: BootedLab,
  node: string,
  action: () => Promise<Value>,
): Promise<Value> {
  let isDone = false;
  const clients = Array.from({ length: CLIENTS }, async () => {
    const batches = [];
    while (!isDone) batches.push((await lab.runOnClient(REQUESTS)).output);
    return batches;
  });
  const value = await action().finally(() => (isDone = true, Promise.all(clients)));
  const batches = (await Promise.all(clients)).flat();
  const failed = batches.filter((output) => output !== `${node}\n`.repeat(BATCH));
  assertEquals(failed.map((output) => output.replaceAll(`${node}\n`, "")), [], "lost requests");
  console.log(`${node} answered all ${batches.length * BATCH} requests`);
  return value;
}
