/**
 * The idle benchmark's floor: an idle node's heartbeats and checks, with hb's runtime and
 * intervals. It computes an HMAC for each datagram, and requests nginx's page. It decides nothing.
 *
 * Usage: idle_floor PEER
 */
import { createHmac } from "node:crypto";

const [KEEPALIVE, CHECK_INTERVAL] = [200, 500];
const PORT = 694;
const HEARTBEAT = new Uint8Array(64);
const REQUEST = new TextEncoder().encode("GET / HTTP/1.0\r\n\r\n");

const sign = (bytes: Uint8Array): Uint8Array => createHmac("sha256", "key").update(bytes).digest();

const peer = { transport: "udp", hostname: Deno.args[0]!, port: PORT } as const;
const socket = Deno.listenDatagram({ transport: "udp", hostname: "0.0.0.0", port: PORT });

setInterval(() => socket.send(sign(HEARTBEAT), peer), KEEPALIVE);
setInterval(async () => {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port: 80 });
  await connection.write(REQUEST);
  await connection.read(new Uint8Array(2048));
}, CHECK_INTERVAL);

const buffer = new Uint8Array(2048);
while (true) sign((await socket.receive(buffer))[0]);
