/**
 * The web server of the lab's nodes, which responds with its node's name and has an LSB init
 * script. It is nginx if that is installed, and otherwise a server built into hb.
 */
import { quoteShellArgument, shellCommand } from "../../../base/mod.ts";
import { findProgram, runLabCommand } from "./command.ts";
import { readChildProcessArguments, withInheritableRealTimePriority } from "./child_process.ts";

export interface LabWebService {
  /** The init script's name: `nginx`. */
  readonly name: string;
  /** The init script's text. */
  readonly script: string;
  /** The contents of other files that the web server needs, such as nginx.conf, keyed by path. */
  readonly files: Readonly<Record<string, string>>;
}

/** The PID file of the built-in web server, in the node's private /run. */
export const WEB_SERVER_PID_FILE = "/run/web.pid";

/**
 * Returns the init script and configuration of the web server for `node`: nginx if it is installed,
 * and otherwise hb's built-in server. The configuration and logs go into the node's directory.
 */
export async function buildLabWebService(
  node: string,
  directory: string,
  own: readonly string[],
  realTime: boolean,
): Promise<LabWebService> {
  const nginx = findProgram("nginx");
  return nginx === null
    ? ownService(directory, own)
    : await nginxService(nginx, node, directory, realTime);
}

/**
 * Returns directives that move nginx's temporary directories to the node's /run. At its start, nginx
 * creates them and changes their owner, which would fail or affect the host's own nginx.
 */
async function tempPaths(nginx: string): Promise<readonly string[]> {
  const { output } = await runLabCommand([nginx, "-V"]);
  return ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    .filter((name) => !output.includes(`--without-http_${name}_module`))
    .map((name) => `${name}_temp_path /run/nginx-${name};`);
}

async function nginxService(
  nginx: string,
  node: string,
  directory: string,
  realTime: boolean,
): Promise<LabWebService> {
  const config = `${directory}/nginx.conf`;
  // RHEL 8 has nginx 1.14, which lacks the option -e.
  const argv = [nginx, "-p", directory, "-c", config];
  const pid = "/run/nginx.pid";
  return {
    name: "nginx",
    script: initScript({
      pid,
      start: `${shellCommand(realTime ? withInheritableRealTimePriority(argv) : argv)} || exit 1`,
      starting: "[ $((tries += 1)) -le 500 ]",
      // `nginx -s stop` signals the process in the PID file, and returns before nginx has exited.
      stop: `${shellCommand(argv)} -s stop`,
    }),
    files: {
      [config]: `user root;
worker_processes 1;
pid ${pid};
error_log nginx.log;
events { worker_connections 512; }
http {
  access_log off;
  ${(await tempPaths(nginx)).join("\n  ")}
  keepalive_timeout 0;
  default_type text/plain;
  server {
    listen 80;
    location / { return 200 "${node}\\n"; }
  }
}
`,
    },
  };
}

/**
 * The variables by which Deno finds its cached packages if hb runs from source. Agents do not
 * inherit them, and a node cannot download anything.
 */
const CACHE_VARIABLES: readonly string[] = [
  "HOME",
  "XDG_CACHE_HOME",
  "DENO_DIR",
  "NPM_CONFIG_REGISTRY",
];

function ownService(directory: string, own: readonly string[]): LabWebService {
  const pid = WEB_SERVER_PID_FILE;
  const cache = CACHE_VARIABLES.filter((name) => Deno.env.has(name))
    .map((name) => `${name}=${Deno.env.get(name)}`);
  const log = quoteShellArgument(`${directory}/web.log`);
  return {
    name: "web-server",
    script: initScript({
      pid,
      // The server writes its own PID file once it is listening.
      start: `setsid env ${shellCommand([...cache, ...own])} >${log} 2>&1 </dev/null &`,
      starting: "alive $!",
      stop: `kill $(cat ${pid})`,
    }),
    files: {},
  };
}

/**
 * Generates an init script with LSB status codes: 0 running, 1 dead with a PID file, 3 stopped. A
 * start waits for the PID file as long as the command `starting` succeeds.
 */
function initScript(parts: { pid: string; start: string; starting: string; stop: string }): string {
  return `#!/bin/sh
# pidfile: ${parts.pid}
PATH=/usr/sbin:/sbin:/usr/bin:/bin:$PATH
# a process that is dead but that nobody has waited for does not run
alive() { read -r _ _ state _ 2>/dev/null </proc/$1/stat && [ "$state" != Z ]; }
runs() { [ -s ${parts.pid} ] && alive "$(cat ${parts.pid})"; }
case "$1" in
start)
  runs && exit 0
  ${parts.start}
  until runs; do
    ${parts.starting} || exit 1
    sleep 0.01
  done
  ;;
stop)
  runs || { rm -f ${parts.pid}; exit 0; }
  pid=$(cat ${parts.pid})
  ${parts.stop}
  while alive "$pid"; do sleep 0.01; done
  rm -f ${parts.pid}
  ;;
status)
  runs && exit 0
  [ -e ${parts.pid} ] && exit 1
  exit 3
  ;;
*)
  exit 2
  ;;
esac
`;
}

/** The helper process that serves HTTP if nginx is not installed. It runs until SIGTERM. */
export async function runWebServer(): Promise<void> {
  const [node = "", pidFile = ""] = readChildProcessArguments();
  const server = Deno.serve({
    hostname: "0.0.0.0",
    port: 80,
    onListen: () => Deno.writeTextFileSync(pidFile, String(Deno.pid)),
  }, () => new Response(`${node}\n`, { headers: { connection: "close" } }));
  Deno.addSignalListener("SIGTERM", () => Deno.exit(0));
  await server.finished;
}
