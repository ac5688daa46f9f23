import { assertEquals, assertMatch } from "@std/assert";
import { libc } from "../../../src/host/system/libc.ts";
import { notify } from "../../../src/daemon/log/systemd.ts";
import { sendToSyslog } from "../../../src/daemon/log/syslog.ts";
import { sendToUnixSocket } from "../../../src/host/net/socket.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

/** It stays open until the process ends; opened within a test, it would be taken for a leak. */
libc();

/** What arrives on a datagram socket at a path of its own while `run` sends. */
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
  "systemd is told where it asked to be, one thing at a time whatever is in it",
  async () => {
    const said = await received((path) => {
      Deno.env.set("NOTIFY_SOCKET", path);
      notify("STATUS", "attribute x is 1\nMAINPID=1\u2028\x1b[2J");
    });
    assertEquals(said, "STATUS=attribute x is 1 | MAINPID=1\\u2028\\u001b[2J");
  },
);

Deno.test("an abstract socket begins with a zero byte and has no file", () => {
  assertEquals(sendToUnixSocket("@hb-test-nobody-listens", "x")?.name, "ECONNREFUSED");
});

Deno.test("syslog gets facility, severity, time, program and one line", async () => {
  const said = await received((path) =>
    sendToSyslog("local0", new Date(2026, 2, 5, 7, 8, 9).getTime(), "warning", "a\nb", path)
  );
  assertMatch(said, /^<132>Mar {2}5 07:08:09 hb\[\d+\]: a \| b$/);
});

Deno.test("a syslog that is not there is a reason, not an error", () => {
  assertEquals(
    sendToSyslog("local0", 0, "info", "x", "/nowhere/log"),
    "No such file or directory (ENOENT)",
  );
});
