/**
 * The control socket. Any process that can open it can control the cluster, so its file mode is the
 * access control.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { makeDirectory } from "../../host/file/stat.ts";
import { formatUserNameAndUid, lookUpGroupId } from "../../host/facts/host.ts";
import {
  type HttpCaller,
  type HttpCallerWithConnectionLimitKey,
  type HttpHandler,
  HttpServer,
  UNKNOWN_HTTP_CALLER,
} from "./server.ts";
import { UnixSocketPeerUidReader } from "./peer_credentials.ts";

/** Members of this group may use the socket. Heartbeat and Pacemaker have the same group. */
const GROUP = "haclient";

const MODE = 0o660;

/**
 * The limits on open connections, in total and per user. The per-user limit prevents another user
 * from locking root out. Root's limit is higher, because agents run as root and make a dozen
 * concurrent requests.
 */
const BOUNDS = {
  maxTotal: 64,
  maxPerPeer: (peer: string) => peer === ROOT ? 40 : 12,
};

const ROOT = "0";

export interface ControlServer {
  /** The number of connections that were evicted or refused. */
  readonly rejected: number;
  close(): Promise<void>;
}

/**
 * Listens on `path`. The socket gets mode 0660 and the group haclient, if that exists. A stale
 * socket is replaced, but a running daemon's socket or any other file is left in place.
 */
export async function openControlSocket(
  path: string,
  handler: HttpHandler,
): Promise<Result<ControlServer, string>> {
  const cannot = `Cannot listen on control socket ${path}`;
  try {
    if (path.includes("/")) makeDirectory(path.replace(/\/[^/]*$/, "") || "/", 0o755);
    const obstacle = await removeStaleSocket(path);
    if (obstacle !== null) return refuse(`${cannot}: ${obstacle}`);
    return ok(serve(path, listen(path), handler));
  } catch (error) {
    return refuse(`${cannot}: ${(error as Error).message}`);
  }
}

/**
 * Removes a stale socket. Returns null if the path is now free, or else the reason why it cannot be
 * used.
 */
async function removeStaleSocket(path: string): Promise<string | null> {
  const found = await Deno.lstat(path).catch((error) => {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  });
  if (found === null) return null;
  if (!found.isSocket) return "the path exists and is not a socket; remove it";
  try {
    (await Deno.connect({ transport: "unix", path })).close();
    return "another hb daemon is using it; stop that daemon, or choose another path with --socket";
  } catch (error) {
    // Only a refused connection proves that the socket is stale. After any other error a daemon may
    // still be listening: it may be busy, or this process may be out of file descriptors.
    if (!(error instanceof Deno.errors.ConnectionRefused)) throw error;
    await Deno.remove(path);
    return null;
  }
}

/**
 * Creates the socket under a strict umask, so that no other user can open it before its group and
 * mode are set.
 */
function listen(path: string): Deno.UnixListener {
  const before = Deno.umask(0o177);
  let listener: Deno.UnixListener;
  try {
    listener = Deno.listen({ transport: "unix", path });
  } finally {
    Deno.umask(before);
  }
  const group = lookUpGroupId(GROUP);
  if (group !== null) setGroup(path, group);
  Deno.chmodSync(path, MODE);
  return listener;
}

/**
 * Sets the socket's group. Without the privilege to do so, as in a demo or test, the group stays
 * unchanged.
 */
function setGroup(path: string, group: number): void {
  try {
    Deno.chownSync(path, null, group);
  } catch {
    return;
  }
}

function serve(path: string, listener: Deno.UnixListener, handler: HttpHandler): ControlServer {
  const credentials = new UnixSocketPeerUidReader(path);
  const server = new HttpServer({
    listener,
    handler,
    bounds: BOUNDS,
    clientOf: () => admissionOf(credentials.uidOfLatest()),
  });
  return {
    get rejected() {
      return server.rejected;
    },
    async close() {
      await server.close();
      await Deno.remove(path).catch(() => {});
    },
  };
}

const admissionOf = (uid: number | null): HttpCallerWithConnectionLimitKey =>
  uid === null
    ? { peer: "unknown", caller: UNKNOWN_HTTP_CALLER }
    : { peer: String(uid), caller: new User(uid) };

/** A local caller. Its user name is looked up only on demand. */
class User implements HttpCaller {
  constructor(readonly uid: number) {}

  get by(): string {
    return formatUserNameAndUid(this.uid);
  }
}
