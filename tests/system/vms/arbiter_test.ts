/** The arbiter example, with a real etcd on the gateway that requires TLS. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  awaitServingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  VIP,
  writeHostNameWebPages,
} from "./lab/scenario.ts";

const START_ETCD = `
certificate() { openssl req -x509 -newkey rsa:2048 -nodes -keyout $1.key -out $1.pem -subj /CN=$1 "\${@:2}"; }
certificate ca
certificate etcd -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE \\
  -addext subjectAltName=DNS:etcd1,DNS:etcd2,DNS:etcd3,IP:192.168.1.254
env -i etcd --cert-file etcd.pem --key-file etcd.key --listen-client-urls https://192.168.1.254:2379 \\
  --advertise-client-urls https://192.168.1.254:2379 </dev/null >etcd.log 2>&1 &`;

scenario(
  "with arbiter.toml, the standby gets the arbiter's vote and takes over if the active node loses power",
  {},
  async (lab) => {
    await lab.sh(`ip address add 203.0.113.1/32 dev lo; cd '${lab.room}'${START_ETCD}`);
    await writeHostNameWebPages(lab.guests);
    await installHb(lab.guests, await readExampleConfig("arbiter"));
    const authority = await Deno.readTextFile(`${lab.room}/ca.pem`);
    for (const guest of lab.guests) await guest.write("/etc/hb/etcd-ca.pem", authority);
    await startHb(lab.guests);
    const active = await awaitServingGuest(lab, lab.guests);
    const standby = lab.guest(3 - active.number);
    assertEquals(await standby.hasAddress(VIP), false);
    await active.powerOff();
    await awaitServingGuest(lab, [standby]);
    const vote = await standby.sh(`curl -s --cacert /etc/hb/etcd-ca.pem \\
    -d '{"key":"${btoa("/hb/shop")}"}' https://etcd1:2379/v3/kv/range`);
    assertStringIncludes(atob(JSON.parse(vote).kvs[0].value), standby.name);
  },
);
