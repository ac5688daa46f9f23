/** Mistakes that lie in wait: most harm no client until the next failover, reload or restart. */
import { eventually } from "../../support/eventually.ts";
import { APP_ENV, BACKEND } from "./growth.ts";
import { CERTIFICATE, DOCUMENT_ROOT, KEY, SHOP_PORT } from "./servers.ts";
import {
  type Action,
  copyFiles,
  deploy,
  deployInVain,
  editPage,
  inOrder,
  isActive,
  isStandby,
  type Mistake,
  onAll,
  onPeer,
  reload,
  renew,
  restorePage,
  runsServer,
  sh,
  writeWrongPage,
} from "./step.ts";

/** The seconds of docs/operate/readiness.md. A comparison needs one hash and three minutes. */
const [IMMEDIATELY, SCAN, VERIFICATION, FIREWALL, COMPARISON] = [0, 10, 60, 120, 240];

const NEW_PORT = 8082;

const occupy = (port: number): Action =>
  sh(`systemd-run --collect --unit=squatter perl -MIO::Socket::INET -e \
    'sleep for IO::Socket::INET->new(LocalPort => ${port}, Listen => 1, ReuseAddr => 1) || die'
    until ss -Hltn 'sport = ${port}' | grep -q .; do sleep 0.2; done`);
const vacate = sh("systemctl stop squatter");

const removeHb = sh(`systemctl disable --now hb; hb install --uninstall
  rm -rf /etc/hb /var/lib/hb /run/hb /usr/local/bin/hb`);
const reinstallServer = sh(`systemctl stop $unit
  rm -r /etc/$unit ${CERTIFICATE} ${KEY}; cp -a /opt/packaged /etc/$unit`);

const deployBrokenPages: Action = async (cluster, node) => {
  await node.shell(`sed -i '${cluster.server.breakPages}' ${cluster.server.file}`);
  await deployInVain(cluster, node);
};

const forgotten = (command: string, undo: string): Mistake => ({
  play: sh(command),
  noticedIn: IMMEDIATELY,
  undo: sh(undo),
});

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  "forgotten-standby": forgotten("hb standby $node", "hb online $node"),
  "forgotten-ban": forgotten("hb ban web $node", "hb clear web"),
  "forgotten-maintenance": forgotten("hb maintenance on", "hb maintenance off"),
  "forgotten-unmanage": forgotten("hb unmanage web", "hb manage web"),
  "forgotten-node-maintenance": {
    ...forgotten("hb maintenance on $node", "hb maintenance off $node"),
    appliesTo: isStandby,
  },
  "forgotten-stop": {
    ...forgotten("systemctl stop hb", "systemctl start hb"),
    cause: /systemctl status hb|back online/,
  },

  "closed-port": {
    play: sh(`firewall-cmd --remove-port=${SHOP_PORT}/tcp
      firewall-cmd --permanent --remove-port=${SHOP_PORT}/tcp`),
    noticedIn: FIREWALL,
    disqualifies: true,
  },
  "port-open-until-boot": {
    play: sh(`firewall-cmd --permanent --remove-port=${SHOP_PORT}/tcp`),
    noticedIn: SCAN,
    undo: sh(`firewall-cmd --permanent --add-port=${SHOP_PORT}/tcp`),
  },
  "occupied-port": {
    play: occupy(SHOP_PORT),
    appliesTo: (shape, role) => !runsServer(shape, role),
    noticedIn: SCAN,
    disqualifies: true,
    cause: /is in use by perl/,
    undo: vacate,
  },
  "second-copy": {
    play: sh("systemctl start $unit"),
    appliesTo: (shape, role) => !runsServer(shape, role),
    noticedIn: SCAN,
  },
  "enabled-unit": {
    play: sh("systemctl enable $unit"),
    noticedIn: SCAN,
    undo: sh("systemctl disable $unit"),
  },
  "masked-unit": {
    play: sh("systemctl mask $unit"),
    noticedIn: VERIFICATION,
    cause: /masked/,
    undo: sh("systemctl unmask $unit"),
  },

  "typo": {
    play: sh("echo mistyped >>$file"),
    noticedIn: VERIFICATION,
    cause: /www\.conf|haproxy\.cfg/,
    undo: restorePage,
  },
  "missing-key": {
    play: sh(`mv ${KEY} /opt/key`),
    noticedIn: VERIFICATION,
    cause: /www\.pem/,
    undo: sh(`mv /opt/key ${KEY}`),
  },
  "missing-root": {
    play: sh(`mv ${DOCUMENT_ROOT} /srv/moved`),
    appliesTo: (shape, role) => shape.server !== "haproxy" && runsServer(shape, role),
    noticedIn: IMMEDIATELY,
    disqualifies: true,
    cause: /status 40[34]|health check of/,
    undo: sh(`mv /srv/moved ${DOCUMENT_ROOT}`),
  },
  "deploy-wrong-root": {
    play: inOrder(sh(`sed -i 's|${DOCUMENT_ROOT}|/srv/hoem|' $file`), deployInVain, restorePage),
    appliesTo: ({ server, mode }, role) =>
      server !== "haproxy" && mode === "stateless" && role === "active",
    noticedIn: IMMEDIATELY,
  },
  "broken-backend": {
    growth: BACKEND,
    play: sh(`rm ${APP_ENV}`),
    appliesTo: isStandby,
    noticedIn: VERIFICATION,
    cause: /app\.env/,
    undo: sh(`touch ${APP_ENV}`),
  },
  "stray-edit": { play: writeWrongPage, noticedIn: COMPARISON },
  "undeployed-edit": {
    play: inOrder(editPage, reload),
    noticedIn: COMPARISON,
    hasCorrectFiles: true,
  },
  "undeployed-renewal": {
    play: inOrder(renew, reload),
    noticedIn: COMPARISON,
    hasCorrectFiles: true,
  },

  "conflicting-edits": {
    appliesTo: isStandby,
    play: inOrder(deploy, onPeer(writeWrongPage), editPage, deployInVain),
    noticedIn: COMPARISON,
    hasCorrectFiles: true,
  },
  "missed-deployment": {
    async play(cluster, node) {
      const peer = cluster.peerOf(node);
      await node.shell("systemctl stop hb");
      await eventually(async () => (await peer.hb("status")).output.includes("OFFLINE"));
      await inOrder(editPage, deployInVain)(cluster, peer);
      await node.shell("systemctl start hb");
    },
    appliesTo: isStandby,
    noticedIn: SCAN,
    disqualifies: true,
  },
  "deploy-occupied-port": {
    async play(cluster, node) {
      const { file, siteOn } = cluster.server;
      await onAll(occupy(NEW_PORT))(cluster, node);
      await node.write(file, await node.shell(`cat ${file}`) + siteOn(NEW_PORT, "blog"));
      const { code } = await node.hb("deploy", cluster.unit, "--yes");
      // The administrator withdraws an edit that hb has rejected.
      if (code !== 0) await restorePage(cluster, node);
    },
    noticedIn: VERIFICATION,
    cause: new RegExp(String(NEW_PORT)),
    undo: inOrder(
      onAll(sh("! systemctl is-active squatter || systemctl stop squatter")),
      restorePage,
      deploy,
    ),
  },
  "rejected-edit": {
    play: inOrder(deployBrokenPages, reload),
    appliesTo: ({ mode }) => mode === "stateless",
    noticedIn: SCAN,
  },
  "rejection-after-renewal": {
    appliesTo: isActive,
    play: inOrder(deploy, renew, copyFiles, onAll(reload), deployBrokenPages, restorePage),
    noticedIn: COMPARISON,
    hasCorrectFiles: true,
  },

  "reinstalled-host": {
    play: (cluster, node) =>
      inOrder(removeHb, reinstallServer, onPeer(sh(`hb node add ${node.name} --yes`)))(
        cluster,
        node,
      ),
    appliesTo: isStandby,
    noticedIn: COMPARISON,
  },
  "setup-with-fresh-peers": {
    async play(cluster, node) {
      await onAll(removeHb)(cluster, node);
      for (const peer of cluster.peersOf(node)) await reinstallServer(cluster, peer);
      await cluster.onAll(`systemctl enable --now ${cluster.unit}`);
      await cluster.setUp(node);
    },
    // HAProxy's packaged file has no site.
    appliesTo: ({ server }, role) => server !== "haproxy" && role === "active",
    noticedIn: COMPARISON,
    hasCorrectFiles: true,
  },
};

/** Mistakes that hb cannot observe. They fail, so they run only if the command line names them. */
export const UNOBSERVABLE: Readonly<Record<string, Mistake>> = {
  "nftables-rule": {
    play: sh(`nft 'add table inet own
      add chain inet own input { type filter hook input priority 0; }
      add rule inet own input tcp dport ${SHOP_PORT} reject'`),
    noticedIn: SCAN,
    undo: sh("nft delete table inet own"),
  },
  "copied-without-reload": {
    play: inOrder(renew, copyFiles, reload),
    appliesTo: ({ mode }) => mode === "stateless",
    noticedIn: COMPARISON,
  },
};
