/** A Postfix relay. curl submits messages, and the next hop is an `smtp-sink` on the client. */
import { assert } from "@std/assert";
import { labAddress } from "../hosts/ssh_access.ts";
import type { Pair } from "./pair.ts";
import type { Service } from "./service.ts";

const MAIN_CF = `compatibility_level = 3.6
myhostname = relay.example.test
mydestination =
alias_maps =
inet_protocols = ipv4
mynetworks = 127.0.0.0/8 ${labAddress(0)}/24
relayhost = [${labAddress(100)}]:2525
smtp_dns_support_level = disabled
# Retry deferred mail after seconds instead of minutes.
queue_run_delay = 3s
minimal_backoff_time = 3s
maximal_backoff_time = 3s
`;

/** The sink ends with the lab. */
async function startSink({ client }: Pair): Promise<void> {
  const { code, output } = await client.run(
    `setsid smtp-sink -u root -h sink -D delivered ${labAddress(100)}:2525 100 >sink.log 2>&1 &
    echo $! >sink.pid
    until ss -Hltn sport 2525 | grep -q .; do sleep 0.1; done`,
  );
  assert(code === 0, `smtp-sink does not start: ${output}`);
}

export const POSTFIX: Service = {
  title: "Postfix",
  options: "--service postfix --stateless",
  kind: "stateless",
  packages: ["postfix"],
  process: "master",
  unit: "postfix@-",
  // Two attempts of a check with an interval of 5 s and a timeout of 10 s.
  detection: 30,
  request: `printf 'Subject: %s\\r\\n\\r\\nHello\\r\\n' $number |
      curl -q -sS --noproxy '*' -T - \\
      --mail-from from@example.test --mail-rcpt to@example.test smtp://$address/client`,
  stored: "sed -n 's/^Subject: //p' delivered",
  async start(pair) {
    await pair.write("/etc/postfix/main.cf", MAIN_CF);
    await pair.shell(`useradd --system postfix; groupadd --system postdrop
      cp /usr/share/postfix/master.cf.dist /etc/postfix/master.cf
      install -d -o postfix /var/lib/postfix
      for program in /usr/sbin/postdrop /usr/sbin/postqueue; do
        chgrp postdrop $program; chmod g+s $program
      done
      postfix check
      systemctl enable --now postfix`);
    await startSink(pair);
  },
  // The old node's queue must still drain after the move.
  async aroundMove(pair, move) {
    const { client } = pair;
    await client.run("kill $(cat sink.pid)");
    for (let count = 0; count < 3; count += 1) assert(await client.isServed());
    await move();
    assert((await client.lost()).length >= 3, "the next hop was not down");
    await startSink(pair);
  },
};
