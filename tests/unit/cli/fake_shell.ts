/** A host's root shell with scripted replies. */
import { assert } from "@std/assert";
import { BUILD } from "../../../src/cli/build_info.ts";
import type { RootShell } from "../../../src/host/mod.ts";

/**
 * The fake shell's replies. Each key is a substring to find in a script; its value is the output,
 * the exit status, or a callback that receives the script's input.
 */
export type ShellReplies = Readonly<
  Record<string, string | number | Error | ((input: string) => void)>
>;

/** A unit's ExecStart, as `systemctl show` prints it. */
export const execStart = (line: string): string =>
  `ExecStart={ path=${line.split(" ")[0]} ; argv[]=${line} ; ignore_errors=no ; pid=0 }\n`;

const bareHost = (number: string): ShellReplies => ({
  "hb-data": "",
  "systemd-detect-virt || true": "none\n",
  "findmnt -nv -o SOURCE --mountpoint /": "/dev/sdb\n",
  "--test-links": "",
  "hb-client": "client\nping",
  "command -v client": 0,
  "client ping": 0,
  "uname -s": "",
  "uname -n": `node${number}.example.com\n`,
  "uname -m": `${Deno.build.arch}\n`,
  "ip -o address": `2: eth${number}    inet 192.168.1.${number}/24 scope global eth${number}\n` +
    `2: eth${number}    inet6 fd00::a${number}/64 scope global temporary dynamic \n` +
    `2: eth${number}    inet6 fd00::${number}/64 scope global \n`,
  "then cat": "",
  "state.json": 1,
  "EnvironmentFiles nginx": execStart("/usr/sbin/nginx -g daemon on; master_process on;"),
  "hb-preflight": 0,
  "is_trusted /": 0,
  read_files: "\0\0",
  "for pattern; do for path": "",
  "for path; do": "",
  "%U %G %m %p": "",
  "for compared in": "",
  "find -L": "",
  "server_?name": "",
  "proxy_pass": "",
  "ip_local_port_range": "",
  "systemctl show": "LoadState=loaded\nActiveState=inactive\n",
  "is-active firewalld": 3,
  "route show": "",
  "ip neighbor": "",
  "ping -n": 1,
  "for unit in pacemaker": "",
  "ss -H": "",
  "cat /proc/uptime": "100.00 100.00\n",
  "hb version": `hb ${BUILD.version} (commit ${BUILD.commit}, deno)`,
});

/**
 * Returns a fake root shell that replies like a host without a cluster, except for the scripts that
 * `overrides` matches.
 */
export function fakeShell(number: string, overrides: ShellReplies): RootShell {
  const replies = [overrides, bareHost(number)].flatMap((one) => Object.entries(one));
  return {
    run: (script, input) => {
      const reply = replies.find(([key]) => script.includes(key))?.[1];
      assert(reply !== undefined, `unexpected script: ${script}`);
      if (typeof reply === "function") reply(String(input));
      return Promise.resolve({
        status: typeof reply === "number" ? reply : Number(reply instanceof Error),
        stdout: typeof reply === "string" ? reply : "",
        stderr: reply instanceof Error ? reply.message : "",
      });
    },
    close: () => Promise.resolve(),
  };
}

/** The replies of a running firewalld whose only zone has these lines. */
export const firewalld = (zone: string, permanent: string = zone): ShellReplies => ({
  "is-active firewalld": 0,
  "-- firewalld": "ActiveState=active",
  "--permanent --list-all-zones": `public\n  ${permanent}\n`,
  "--list-all-zones": `public\n  ${zone}\n`,
  "--get-default-zone": "public",
});

/** A line of the list of listening sockets. */
const socket = (protocol: string, address: string, port: number, inode: number): string =>
  `${protocol} ${address}:${port.toString(16)} ${inode}`;

/** A running dns.service whose clients can reach 53/tcp, 53/udp and 853/tcp. */
export const DNS_SERVICE: ShellReplies = {
  "Id,ConsistsOf": "Id=dns.service",
  "-- dns": "LoadState=loaded\nActiveState=active",
  "--tcp": "LISTEN 0 32 *:53 *:*",
  "ip_local_port_range": [
    socket("udp", "0101A8C0", 53, 1),
    socket("tcp", "00000000", 853, 1),
    socket("tcp", "00000000", 53, 1),
    socket("tcp", "0101A8C0", 53, 1),
    socket("tcp", "0100007F", 953, 1),
    socket("tcp", "00000000", 22, 2),
  ].join("\n"),
  "socket:*": "socket:[1]\t70\t/system.slice/dns.service\tdns\n" +
    "socket:[2]\t7\t/system.slice/ssh.service\tsshd",
};

/** A running unit with TCP sockets on all addresses. */
export const listening = (unit: string, ...ports: readonly number[]): ShellReplies => ({
  "hb-preflight": 0,
  "Id,ConsistsOf": `Id=${unit}.service`,
  [`-- ${unit}`]: "LoadState=loaded\nActiveState=active",
  ...Object.fromEntries(ports.map((port) => [`sport = :${port}`, `LISTEN 0 32 *:${port} *:*`])),
  "ip_local_port_range": ports.map((port) => socket("tcp", "00000000", port, 1))
    .join("\n"),
  "socket:*": `socket:[1]\t70\t/system.slice/${unit}.service\t${unit}`,
});

/** A TCP proxy that reaches its backend through eth9. `#` in `route` is the host's number. */
export const backNetwork = (number: number, route = "dev eth9 src 10.9.0.#"): ShellReplies => ({
  "proxy_pass": "stream {\n  proxy_pass 10.9.0.9:5432;",
  "ip -o address": `2: eth0    inet 192.168.1.${number}/24 scope global \n` +
    `3: eth9    inet 10.9.0.${number}/24 scope global \n`,
  "route get": `10.9.0.9 ${route.replace("#", `${number}`)} uid 0`,
  "-w 2 10.9.0.9": 0,
});

/** The replies of a host whose nginx.conf names one certificate. */
export const naming = (key: string, hash: string): ShellReplies => ({
  "\nexpand /etc/nginx/nginx.conf": "/etc/nginx/nginx.conf\0/etc/nginx/nginx.conf\0\0\0",
  "read_files true /etc/nginx/nginx.conf": `/etc/nginx/nginx.conf\0ssl_certificate ${key};\0\0\0`,
  "%U %G %m %p": ["/", "/etc", "/etc/nginx"].map((path) => `d 0 0 755 ${path}\0\0`).join("") +
    "f 0 0 644 /etc/nginx/nginx.conf\0\0",
  "-maxdepth 0 -printf '\\''%y": "",
  '[ -d "$compared" ]': `${key}\0`,
  [`sh ${key} -maxdepth`]: `f 0 1 0 644 ${key}`,
  sha256sum: `${hash}  ${key}`,
});
