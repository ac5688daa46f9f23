/** What the field test reads from a host apart from hb: its software, and the traces of hb. */
import type { Host } from "./host.ts";

const SOFTWARE = `. /etc/os-release
echo "$PRETTY_NAME"; echo "Linux $(uname -rm)"; systemctl --version | sed -n 1p
nginx -v 2>&1 | sed 's/.*: //'
nft --version 2>/dev/null | cut -d' ' -f1,2 | grep . || echo no nft
for unit in firewalld NetworkManager auditd; do
  if systemctl -q is-active $unit; then echo $unit on; else echo $unit off; fi
done
[ -d /var/log/journal ] || echo volatile journal
[ "$(cat /proc/sys/crypto/fips_enabled 2>/dev/null)" != 1 ] || echo FIPS mode
echo "virtualization $(systemd-detect-virt)"`;

export const describeSoftware = async (host: Host): Promise<string> =>
  (await host.sh(SOFTWARE)).replaceAll("\n", ", ");

const TRACES =
  `hb='( -name hb -o -name hb[-.@]* -o -lname */hb -o -lname hb ) ! -name hb-field-test*'
set -f
find /etc /usr/local -maxdepth 5 $hb
find /usr/bin/ /usr/sbin/ /usr/lib/systemd/system/ /var/lib/ -maxdepth 1 $hb
find /run/systemd/system -name hb[-.@]* -o -name *-hb.conf
systemctl list-units --plain --no-legend --state=active,activating,deactivating 'hb.*' 'hb-*' 'hb@*' |
  cut -d' ' -f1
set +f
grep -sx hb /proc/[0-9]*/comm || true
if command -v nft >/dev/null; then nft list tables | grep ' hb' || true; fi
grep -sH 'port="694"' /etc/firewalld/zones/*.xml || true`;

/** Lists hb's files, links, units, processes, nftables tables and firewalld ports. */
export const findTraces = async (host: Host): Promise<readonly string[]> =>
  (await host.sh(TRACES)).split("\n").filter((line) => line !== "");

/** Returns the reason why the test must not touch this host, or null. */
export async function findObstacle(host: Host): Promise<string | null> {
  const traces = await findTraces(host);
  if (traces.length > 0) {
    return `${host.name} already has hb, or parts of it: ${traces.slice(0, 5).join(", ")}`;
  }
  return await host.sh("systemctl show --value -p LoadState nginx") === "loaded"
    ? null
    : `${host.name} lacks nginx.service; install nginx first`;
}
