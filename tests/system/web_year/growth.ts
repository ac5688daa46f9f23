/** What a site gains while its cluster runs. Each step removes its addition at the end. */
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { awaitOk } from "./administrator.ts";
import { APP_PORT, BLOG, SECOND } from "./servers.ts";
import { type Action, deploy, type Growth, inOrder, onAll, sh, type Step } from "./step.ts";

export const APP_ENV = "/etc/app.env";

/** It needs three seconds before it listens. */
const APP = `#!/usr/bin/perl
use IO::Socket::INET;
$SIG{PIPE} = "IGNORE";
sleep 3;
my $server = IO::Socket::INET->new(LocalAddr => $ARGV[0], Listen => 99, ReuseAddr => 1) or die;
while (my $client = $server->accept) {
  while (<$client>) { last if /^\\r?$/ }
  print $client "HTTP/1.0 200 OK\\r\\n\\r\\n$ARGV[1] page\\n";
}
`;

const install = (name: string, endpoint: string): Action =>
  onAll(async (_, node) => {
    await node.write("/opt/app", APP, 0o755);
    await node.write(APP_ENV, "");
    await node.write(
      `/etc/systemd/system/${name}.service`,
      `[Service]\nEnvironmentFile=${APP_ENV}\nExecStart=/opt/app ${endpoint} ${name}\n` +
        "[Install]\nWantedBy=multi-user.target\n",
    );
    await node.shell(`systemctl daemon-reload; systemctl start ${name}`);
  });

const listens = (port: number): Action =>
  onAll(sh(`until ss -Hltn 'sport = ${port}' | grep -q .; do sleep 0.2; done`));

const grow = (part: "app" | "blog", isPresent: boolean): Action => async (cluster, node) => {
  cluster.setPart(part, isPresent);
  await cluster.writeSites(node);
  await deploy(cluster, node);
};

const backend = (add: Action): Growth => ({
  add: inOrder(
    install("app", `127.0.0.1:${APP_PORT}`),
    listens(APP_PORT),
    grow("app", true),
    (cluster, node) => cluster.withoutFailedRequest(() => add(cluster, node)),
  ),
  remove: inOrder(grow("app", false), sh("hb resource remove app")),
});

export const BACKEND = backend(({ shape }, node) =>
  node.shell(`hb service add --vip ${SERVICE_ADDRESS} --service app --yes \
    ${shape.mode === "stateless" ? "--stateless" : "--local-data"}`)
);

/** It follows the proxy in the group, and has no check of its own. */
const APPENDED_BACKEND = backend(async (cluster, node) => {
  const isStateless = cluster.shape.mode === "stateless";
  for (const peer of isStateless ? [] : cluster.peersOf(node)) {
    await peer.shell("systemctl stop app");
  }
  await node.shell(`hb resource add app systemd:app --group web --set stateless=${isStateless}`);
});

const TLS: Growth = {
  add: inOrder(
    sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 \
      -subj /CN=blog -keyout ${BLOG.certificate}.key -out ${BLOG.certificate}`),
    grow("blog", true),
  ),
  remove: inOrder(grow("blog", false), onAll(sh(`rm ${BLOG.certificate}*`))),
};

const SECOND_SERVICE: Growth = {
  add: inOrder(install("wiki", `0.0.0.0:${SECOND.port}`), listens(SECOND.port), (cluster, node) => {
    cluster.setPart("wiki", true);
    return cluster.withoutFailedRequest(() =>
      node.shell(`hb service add --vip ${SECOND.address} --service wiki --stateless --check http \
        --port ${SECOND.port} --yes`)
    );
  }),
  remove: (cluster, node) => {
    cluster.setPart("wiki", false);
    return node.shell("hb resource remove wiki wiki-vip");
  },
};

/** The standby is patched, and the active node then loses power as soon as the status is OK. */
const patchAndLosePower: Action = async (cluster, active) => {
  const { name } = await cluster.standby();
  await active.shell(`hb standby ${name} --keep-services && hb online ${name}`);
  await awaitOk(cluster);
  await cluster.losePower(active);
};

const survives = (growth: Growth): Step => ({
  growth,
  play: patchAndLosePower,
  appliesTo: (_, role) => role === "active",
});

export const GROWTH: Readonly<Record<string, Step>> = {
  "add-backend": survives(BACKEND),
  "append-backend": survives(APPENDED_BACKEND),
  "add-tls": survives(TLS),
  "add-service": survives(SECOND_SERVICE),
};
