/** The control socket, used by other users and groups. */
import { assert, assertEquals } from "@std/assert";
import { findProgram } from "../../../src/cli/demo/lab/mod.ts";
import { sendControlRequest } from "../../../src/daemon/http/control_client.ts";
import { formatUserNameAndUid, lookUpGroupId } from "../../../src/host/facts/host.ts";
import { testInOwnProcess } from "../../support/own_process.ts";
import { app, inDirectory, open } from "../../unit/daemon/control_rig.ts";

testInOwnProcess(
  import.meta,
  "only the daemon's user and the group haclient may open the control socket",
  () =>
    inDirectory(async (directory) => {
      const path = `${directory}/hb.sock`;
      Deno.umask(0o077);
      const server = await open(path, app.fetch);
      const { mode, gid } = await Deno.stat(path);
      assertEquals(mode! & 0o777, 0o660);
      const group = lookUpGroupId("haclient");
      if (group !== null && Deno.uid() === 0) assertEquals(gid, group);
      await server.close();
      const after = await Deno.stat(path).catch((error) => error);
      assert(after instanceof Deno.errors.NotFound);
    }),
);

Deno.test("the control socket identifies a caller by the user ID that the kernel reports", {
  ignore: Deno.uid() !== 0 || findProgram("python3") === null,
}, () =>
  inDirectory(async (directory) => {
    const path = `${directory}/hb.sock`;
    const askers: (string | null)[] = [];
    const server = await open(path, (_, { by }) => {
      askers.push(by);
      return new Response();
    });
    await Deno.chmod(directory, 0o755);
    await Deno.chmod(path, 0o666);
    const connect = `import os, socket, sys
if len(sys.argv) > 1: os.setuid(int(sys.argv[1]))
s = socket.socket(socket.AF_UNIX); s.connect(${JSON.stringify(path)})
s.send(b"GET / HTTP/1.1\\r\\nHost: hb\\r\\nConnection: close\\r\\n\\r\\n")
print(s.recv(100))`;
    const ask = (...user: string[]) =>
      new Deno.Command("python3", { args: ["-c", connect, ...user] }).output();
    // Idle and concurrent connections must not mix up the callers' identities.
    const idle = [await Deno.connect({ transport: "unix", path })];
    idle.push(await Deno.connect({ transport: "unix", path }));
    await sendControlRequest(path, "GET", "/");
    assertEquals(askers, [formatUserNameAndUid(Deno.uid()!)]);
    askers.length = 0;
    await Promise.all([ask("65533"), ask("65532"), ask(), ask("65533")]);
    assertEquals(askers.sort(), ["root (uid 0)", "uid 65532", "uid 65533", "uid 65533"]);
    for (const connection of idle) connection.close();
    await server.close();
  }));
