/** Apache's `Listen 80` is one IPv6 socket, which also needs the IPv4 port. */
import { assert, assertEquals } from "@std/assert";
import { ListenerScanner } from "../../../src/daemon/checks/observe/listeners.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";
import type { Instant } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const LISTEN = `use IO::Socket::IP;
my $socket = IO::Socket::IP->new(
  LocalHost => "::", Listen => 1, V6Only => $ARGV[0], GetAddrInfoFlags => 0) or die $@;
syswrite STDOUT, $socket->sockport;
sleep`;

/** The test machine need not run systemd. */
const run: RunUtility = (argv, kept) =>
  runHostUtility(argv[0] === "systemctl" ? ["echo", "Id=www.service"] : argv, 60_000, kept);

const { resources } = clusterConfig({
  nodes: 2,
  alone: ["web"],
  resource: { web: ['agent = "systemd:www"'] },
});

for (const [v6Only, addresses] of [["0", ["::", "0.0.0.0"]], ["1", ["::"]]] as const) {
  Deno.test(`a wildcard with IPV6_V6ONLY=${v6Only} listens on ${addresses.join(" and ")}`, async () => {
    const server = new Deno.Command("perl", { args: ["-e", LISTEN, v6Only], stdout: "piped" })
      .spawn();
    const output = server.stdout.getReader();
    try {
      const port = Number(new TextDecoder().decode((await output.read()).value));
      const found = await new ListenerScanner(resources, run).scan(true, 0 as Instant);
      assert(found.ok);
      const own = found.value.filter((one) => one.port === port);
      assertEquals(own.map(({ address }) => address), [...addresses]);
    } finally {
      server.kill();
      await Promise.all([output.cancel(), server.status]);
    }
  });
}
