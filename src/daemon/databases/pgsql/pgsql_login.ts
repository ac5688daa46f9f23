/**
 * Attempts a login to PostgreSQL, for the SQLSTATE of a refusal. psql prints only the message, in
 * the server's language. Peer authentication needs the database's user, so hb runs this as a child.
 */
import { Buffer } from "node:buffer";
import { libc } from "../../../host/system/libc.ts";

const PROTOCOL_3 = 0x30000;
/** A type byte, and a length that includes itself. */
const HEADER = 5;

/** Takes the UID, the GID, the socket's directory or an address, the port, a user and a database. */
export async function runPgsqlLogin(args: readonly string[]): Promise<string> {
  const [uid, gid, host = "", port = "", user = "", database = ""] = args;
  if (Deno.uid() !== Number(uid)) {
    const failed = libc().setgroups(0n, null) || libc().setgid(Number(gid)) ||
      libc().setuid(Number(uid));
    if (failed) return "unknown";
  }
  try {
    using connection = host.startsWith("/")
      ? await Deno.connect({ transport: "unix", path: `${host}/.s.PGSQL.${port}` })
      : await Deno.connect({ hostname: host, port: Number(port) });
    return await logIn(connection, user, database);
  } catch {
    return "unknown";
  }
}

/** Returns "ready", "password", "damaged", "unknown" or an SQLSTATE. */
async function logIn(connection: Deno.Conn, user: string, database: string): Promise<string> {
  const startup = Buffer.from(
    `${"\0".repeat(8)}user\0${user}\0database\0${database}\0application_name\0hb\0\0`,
  );
  startup.writeInt32BE(startup.length);
  startup.writeInt32BE(PROTOCOL_3, 4);
  await connection.write(startup);
  const chunk = new Uint8Array(8192);
  let unread = Buffer.alloc(0);
  for (let size; (size = await connection.read(chunk)) !== null;) {
    unread = Buffer.concat([unread, chunk.subarray(0, size)]);
    while (unread.length >= HEADER && unread.length > unread.readUInt32BE(1)) {
      const end = 1 + unread.readUInt32BE(1);
      const result = resultOf(unread.toString("latin1", 0, 1), unread.subarray(HEADER, end));
      if (result === "ready") await connection.write(Buffer.from("X\0\0\0\x04"));
      if (result !== null) return result;
      unread = unread.subarray(end);
    }
  }
  return "unknown";
}

function resultOf(type: string, body: Buffer): string | null {
  if (type === "Z") return "ready";
  if (type === "R") return body.readInt32BE() === 0 ? null : "password";
  if (type !== "E") return null;
  const fields = `\0${body.toString("latin1")}`;
  const state = /\0C(\w{5})\0/.exec(fields)?.[1] ?? "unknown";
  // A database also counts as missing if its directory is. Only then does the detail have a path.
  return state === "3D000" && /\0D[^\0]*(base|pg_tblspc)\/\d/.test(fields) ? "damaged" : state;
}
