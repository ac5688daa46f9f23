/** A client whose request stays open until it is told to finish, like an upload. */
import {
  HelperProcess,
  labHelperCommandLine,
  printJsonLineForParent,
  readChildProcessArguments,
} from "./child_process.ts";
import type { DemoLab } from "./lab.ts";
import { until } from "./until.ts";

const TIMEOUT = 30_000;

/** Prints one line when the connection is open, and one with the node that has responded. */
export async function runSlowRequestProcess(): Promise<void> {
  const [hostname = ""] = readChildProcessArguments();
  const connection = await Deno.connect({ hostname, port: 80 });
  const send = (text: string): Promise<number> => connection.write(new TextEncoder().encode(text));
  await send("GET / HTTP/1.0\r\n");
  printJsonLineForParent({});
  await Deno.stdin.read(new Uint8Array(1));
  const text = await send("\r\n").then(() => new Response(connection.readable).text(), () => "")
    .catch(() => "");
  printJsonLineForParent({ from: text.split("\r\n\r\n")[1]?.trim() });
}

/** Opens a request. The returned function finishes it, and returns null if it was cut. */
export async function openSlowRequest(
  lab: DemoLab,
  address: string,
): Promise<() => Promise<string | null>> {
  const client = lab.attach(
    new HelperProcess<{ readonly from?: string }>(
      lab.client.enter(labHelperCommandLine(lab.hb, "slow", [address])),
    ),
  );
  await until("the slow request is open", TIMEOUT, () => client.messages.length > 0);
  return async () => {
    await client.write("\n");
    await until("the slow request ends", TIMEOUT, () => client.messages.length > 1);
    return client.messages[1]?.from ?? null;
  };
}
