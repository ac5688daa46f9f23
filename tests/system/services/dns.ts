/** Name servers, with dig as the client. Neither server sends a query of its own. */
import { assertMatch, assertNotEquals } from "@std/assert";
import { labAddress } from "../hosts/ssh_access.ts";
import type { Service } from "./service.ts";

const ANSWER = "192.0.2.80";

const RESOLVE = `dig -r +short +notcp +tries=1 @$address www.example.test | grep -Fx ${ANSWER}`;

const NAMED_CONF = `options {
  directory "/var/cache/bind";
  recursion no;
  notify no;
  dnssec-validation no;
};
zone "example.test" { type primary; file "/etc/bind/db.example"; };
`;

const ZONE = `$TTL 60
@ SOA www hostmaster 1 3600 600 86400 60
@ NS www
www A ${ANSWER}
`;

export const BIND: Service = {
  title: "BIND",
  options: "--service named --stateless",
  kind: "stateless",
  packages: ["bind9", "bind9-dnsutils"],
  process: "named",
  unit: "named",
  request: RESOLVE,
  async start(pair) {
    await pair.write("/etc/bind/named.conf", NAMED_CONF);
    await pair.write("/etc/bind/db.example", ZONE);
    await pair.shell(`useradd --system bind
      install -d -o bind /var/cache/bind
      systemd-tmpfiles --create named.conf
      rndc-confgen -a -u bind
      systemctl enable --now named`);
  },
};

const UNBOUND_CONF = `server:
  interface: 0.0.0.0
  access-control: ${labAddress(0)}/24 allow
  local-zone: "." static
  local-data: "www.example.test. A ${ANSWER}"
`;

export const UNBOUND: Service = {
  title: "Unbound",
  options: "--service unbound --stateless",
  kind: "stateless",
  packages: ["unbound", "bind9-dnsutils"],
  process: "unbound",
  unit: "unbound",
  request: RESOLVE,
  async start(pair) {
    await pair.write("/etc/unbound/unbound.conf", UNBOUND_CONF);
    await pair.shell(`useradd --system unbound
      install -d -o unbound /var/lib/unbound
      systemctl enable --now unbound`);
  },
  // Unbound replies from the node's own address, and clients ignore such a reply.
  async beforeSetup(pair) {
    const { code, output } = await pair.setup(`${UNBOUND.options} --timeout 25s`);
    assertNotEquals(code, 0, output);
    assertMatch(output, /interface-automatic: yes/);
    await pair.write("/etc/unbound/unbound.conf", `${UNBOUND_CONF}  interface-automatic: yes\n`);
    await pair.shell("systemctl restart unbound");
  },
};
