/**
 * The packages with the programs and libraries that hb uses. The RPM names apply to RHEL 8, 9 and
 * 10. A deb must not name Debian's essential packages, so those are null.
 */
type Dependency = readonly [rpm: string, deb: string | null];

const MINIMUM_GLIBC = "2.27";

export const REQUIRED: readonly Dependency[] = [
  [`glibc >= ${MINIMUM_GLIBC}`, `libc6 (>= ${MINIMUM_GLIBC})`],
  ["libgcc", "libgcc-s1 | libgcc1"],
  ["systemd", "systemd"],
  ["shadow-utils", "passwd"], // groupadd
  ["util-linux", null], // chrt, findmnt, nsenter, runuser, setpriv, setsid
  ["bash", null],
  ["coreutils", null],
  ["findutils", null],
  ["gawk", null],
  ["grep", null],
  ["sed", null],
];

/** The daemon runs without these, but a feature or a command needs each. */
export const RECOMMENDED: readonly Dependency[] = [
  ["nftables", "nftables"], // draining
  ["iproute", "iproute2"], // ip and ss in hb setup and hb report; ip if netlink is refused
  ["iputils", "iputils-ping"], // ping in hb setup
  ["curl", "curl"], // hb setup's trial of an HTTPS check
  ["openssh-clients", "openssh-client"], // commands that act on other nodes
  ["openssl", "openssl"], // the expiry warning, and libssl for insecure checks
  ["perl-interpreter", null], // the fast tools of OCF agents
  ["logrotate", "logrotate"], // /etc/logrotate.d/hb
];
