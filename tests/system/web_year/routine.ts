/** Work that an administrator, a package or a timer does on a healthy cluster. */
import { DEADTIME_SECONDS } from "./cluster.ts";
import {
  type Action,
  copyFiles,
  deploy,
  editPage,
  inOrder,
  isActive,
  isStandby,
  onAll,
  onPeer,
  reload,
  renew,
  type Routine,
  runsServer,
  sh,
  writeWrongPage,
} from "./step.ts";

const reboot: Action = (cluster, node) => cluster.reboot(node);

/** The time in which hb notices a common edit, according to docs/operate/deploy.md. */
const waitAMinute = sh("sleep 65");

export const ROUTINE: Readonly<Record<string, Routine>> = {
  "move": { play: sh("hb move web $node"), appliesTo: isStandby },
  "drill": { play: sh("hb drill web --yes"), appliesTo: isActive },
  "patch": {
    play: inOrder(sh("hb standby $node"), reboot, sh("hb online $node")),
    removesNode: true,
  },
  "reboot": { play: reboot, removesNode: true },
  "maintenance": {
    play: inOrder(sh("hb maintenance on"), reload, onPeer(sh("hb maintenance off"))),
  },

  "deploy": { play: inOrder(editPage, deploy) },
  "renew": { play: inOrder(renew, deploy) },
  "undo": { play: inOrder(writeWrongPage, deploy, onPeer(sh("hb deploy $unit --undo --yes"))) },
  "edit-everywhere": {
    play: inOrder(editPage, copyFiles, onAll(reload), waitAMinute),
    appliesTo: isActive,
  },
  "renew-everywhere": {
    play: inOrder(renew, copyFiles, onAll(reload), waitAMinute),
    appliesTo: isStandby,
  },

  "reload-service": { play: sh("hb reload $unit --if-running") },
  "restart-service": { play: sh("hb restart $unit"), appliesTo: isActive },
  "rotate-logs": { play: reload, appliesTo: runsServer },
  "update-server": { play: sh("systemctl daemon-reload; systemctl try-restart $unit") },
  "update-systemd": { play: sh("systemctl daemon-reexec; systemctl restart systemd-journald") },
  "reload-firewall": { play: sh("firewall-cmd --reload") },

  "restart-hb": { play: sh("systemctl restart hb") },
  "stop-hb": {
    play: sh(`systemctl stop hb; sleep ${DEADTIME_SECONDS + 1}; systemctl start hb`),
    removesNode: true,
  },
  "upgrade-hb": { play: sh("/opt/hb check; /opt/hb install; systemctl reload hb") },
  "rotate-key": { play: sh("hb key rotate --yes"), appliesTo: isStandby },
  "change-config": {
    play: inOrder(
      sh(`hb set cluster.deadtime ${DEADTIME_SECONDS + 1}s`),
      onPeer(sh("hb config rollback")),
    ),
  },
  "report": { play: sh('cd "$(mktemp -d)"; hb report'), appliesTo: isActive },
};
