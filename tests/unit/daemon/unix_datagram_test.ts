import { assertEquals, assertMatch } from "@std/assert";
import { libc } from "../../../src/host/system/libc.ts";
import { notifySystemd } from "../../../src/daemon/log/systemd.ts";
import { sendToSyslog } from "../../../src/daemon/log/syslog.ts";
import { sendToUnixSocket } from "../../../src/host/net/socket.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

/**
 * Load libc outside the tests. It stays open until the process exits, so a test would report it as
 * a leak.
 */
libc();

/** Returns the first datagram that `run` sends to a temporary Unix socket. */
async function received(run: (path: string) => void): Promise<string> {
  const directory = await Deno.makeTempDir();
  const path = `${directory}/socket`;
  const socket = Deno.listenDatagram({ transport: "unixpacket", path });
  run(path);
  const [bytes] = await socket.receive();
  socket.close();
  await Deno.remove(directory, { recursive: true });
  return new TextDecoder().decode(bytes);
}

testInOwnProcess(
  import.meta,
  "a systemd notification goes to NOTIFY_SOCKET as one escaped line",
  async () => {
    const datagram = await received((path) => {
      Deno.env.set("NOTIFY_SOCKET", path);
      notifySystemd("STATUS", "attribute x is 1\nMAINPID=1\u2028\x1b[2J");
    });
    assertEquals(datagram, "STATUS=attribute x is 1 | MAINPID=1\\u2028\\u001b[2J");
  },
);

testInOwnProcess(
  import.meta,
  "a busy systemd receives the newest value of each field, in their order",
  async () => {
    const directory = await Deno.makeTempDir();
    const path = `${directory}/socket`;
    const socket = Deno.listenDatagram({ transport: "unixpacket", path });
    Deno.env.set("NOTIFY_SOCKET", path);
    while (sendToUnixSocket(path, "other") === null);
    notifySystemd("READY");
    notifySystemd("RELOADING");
    for (const text of ["old", "new"]) notifySystemd("STATUS", text);
    notifySystemd("READY");
    const messages = [];
    const timer = setTimeout(() => socket.close(), 10_000);
    for await (const [bytes] of socket) {
      const text = new TextDecoder().decode(bytes);
      if (text !== "other") messages.push(text);
      if (text === "READY=1") socket.close();
    }
    clearTimeout(timer);
    await Deno.remove(directory, { recursive: true });
    assertEquals(messages, ["RELOADING=1", "STATUS=new", "READY=1"]);
  },
);

Deno.test("a socket name that begins with @ is treated as abstract, not as a file", () => {
  assertEquals(sendToUnixSocket("@hb-test-nobody-listens", "x")?.name, "ECONNREFUSED");
});

Deno.test("a syslog message contains the facility, severity, time and program name, with the text joined into one line", async () => {
  const datagram = await received((path) =>
    sendToSyslog("local0", new Date(2026, 2, 5, 7, 8, 9).getTime(), "warning", "a\nb", path)
  );
  assertMatch(datagram, /^<132>Mar {2}5 07:08:09 hb\[\d+\]: a \| b$/);
});

Deno.test("sendToSyslog returns the reason instead of throwing if the socket is missing", () => {
  assertEquals(
    sendToSyslog("local0", 0, "info", "x", "/nowhere/log"),
    "No such file or directory (ENOENT)",
  );
});
