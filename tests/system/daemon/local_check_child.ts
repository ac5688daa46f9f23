/**
 * A child process that runs TCP health checks against two virtual IPs and prints the results. Its
 * network namespace has the address 192.0.2.1 but not 192.0.2.2.
 */
import { runLocalHealthCheck } from "../../../src/daemon/checks/probe/local_check.ts";

const [present, absent] = ["192.0.2.1", "192.0.2.2"];
const virtualIps = new Set([present, absent]);
Deno.writeTextFileSync("/proc/sys/net/ipv4/ip_nonlocal_bind", "1");
const cases = [
  [present, present],
  ["127.0.0.1", present],
  ["0.0.0.0", absent],
  [absent, absent],
  [present, absent],
];
for (const [hostname, target] of cases) {
  using listener = Deno.listen({ hostname, port: 0 });
  const check = { tcp: `${target}:${listener.addr.port}`, timeout: 30_000 };
  const { verdict, detail } = await runLocalHealthCheck({ check, virtualIps });
  console.log(`${verdict}: ${detail}`);
}

// A frozen server keeps the socket of the address that it has lost.
for (const other of ["127.0.0.1", present]) {
  using stale = Deno.listen({ hostname: absent, port: 0 });
  using _other = Deno.listen({ hostname: other, port: stale.addr.port });
  const target = `${absent}:${stale.addr.port}`;
  for (const kind of [{ dns: target }, { http: `http://${target}/` }]) {
    console.log(`silent on ${other}: ${await verdictOf(kind)}`);
  }
}

// Another program hangs on the same port of loopback.
using own = Deno.listen({ hostname: absent, port: 0 });
const { port } = own.addr;
await using stranger = new Deno.Command(Deno.execPath(), {
  args: [
    "eval",
    `Deno.listen({ hostname: "127.0.0.1", port: ${port} }); console.log(); setTimeout(() => {}, 6e4)`,
  ],
  stdout: "piped",
}).spawn();
await stranger.stdout.getReader().read();
console.log(`silent stranger: ${await verdictOf({ http: `http://${absent}:${port}/` })}`);

/** A stall of this process makes the verdict unknown. */
async function verdictOf(kind: { dns: string } | { http: string }): Promise<string> {
  const { verdict } = await runLocalHealthCheck({ check: { ...kind, timeout: 200 }, virtualIps });
  return verdict === "unknown" ? verdictOf(kind) : verdict;
}
