/**
 * An administrator's commands besides the guide's console blocks, in their notation. A query waits
 * for the output below it. Never adapt a step to a new version; accept the difference instead.
 */
const SITE = "/etc/nginx/conf.d/site.conf";
const OK = "n1# hb status --nagios\nCLUSTER OK[...]";
const DEPLOY = "hb deploy nginx --yes";

const onBoth = (command: string): string => `n1# ${command}\nn2# ${command}`;
const upgrade = (node: string): string =>
  `${node}# ./hb check && ./hb install && systemctl reload hb && sleep 10`;

/** These follow the set-up, which the last release performs. */
export const UPGRADE: Readonly<Record<string, string>> = {
  "mixed versions": `${upgrade("n2")}
n1# echo '# from the old node' >${SITE}; ${DEPLOY}
n2# echo '# from the new node' >>${SITE}; ${DEPLOY}
n1# grep old ${SITE} && grep new ${SITE}`,
  upgrade: `${upgrade("n1")}\n${OK}`,
  "repeated set-up": `admin$ install hb dist/hb
admin$ hb setup n1 n2 --vip 192.168.1.100 --service nginx --stateless --yes`,
  "package update": `${onBoth("echo '# updated' >>/etc/nginx/nginx.conf; systemctl reload nginx")}`,
};

/** These follow the guide, with the service on n1. */
export const SEQUEL: Readonly<Record<string, string>> = {
  queries: `${OK}
n1# hb help config deadtime
n1# hb check --strict
n1# hb install --check
n1# hb simulate running
n1# hb explain web
n1# hb history
n1# hb config history
n1# hb status -m
[...]
n1# hb acknowledge`,
  changes: `n1# hb set cluster.deadtime 8s --dry-run
n1# EDITOR="sed -i 1i#edited" hb config edit --yes
n1# cp -p /etc/hb/cluster.toml new.toml; echo '# applied' >>new.toml; hb apply new.toml
n1# hb maintenance on && hb maintenance off`,
  "stop and start": `n1# hb stop web\nn1# hb start web\n${OK}`,
  restart: `n1# hb restart nginx\n${OK}`,
  "restart with a timeout": `n1# hb restart nginx --timeout 30s\nn1# sleep 90\n${OK}`,
  "edit of both nodes": `${onBoth(`echo '# by another tool' >>${SITE}`)}
n1# sleep 130; echo '# mine' >>${SITE}
n1# ${DEPLOY}
n2# grep mine ${SITE}
n1# ${DEPLOY} --force`,
  "edit of the peer": `n2# echo '# by another tool' >/etc/nginx/conf.d/peer.conf
n1# echo '# later' >>${SITE}; ${DEPLOY}
n2# grep later ${SITE} && test -e /etc/nginx/conf.d/peer.conf
n2# ${DEPLOY}`,
  conflict: `n2# echo '# theirs' >>${SITE}
n1# echo '# ours' | tee /etc/nginx/conf.d/other.conf >>${SITE}; ${DEPLOY}
n2# grep theirs ${SITE}
n2# test -e /etc/nginx/conf.d/other.conf
n1# ${DEPLOY} --force`,
  "rejected reload": `n1# echo 'server { listen 22; }' >/etc/nginx/conf.d/other.conf
n1# ${DEPLOY}
n1# echo '# corrected' >/etc/nginx/conf.d/other.conf; ${DEPLOY}
${OK}`,
  fencing: `n1# hb fence add power command --set command=$(cat fence) --set nodes=n1,n2
n1# hb fence test power
n1# hb fence n2 --yes`,
};
