/** Runs the shell code of the MariaDB checks against a client that is a shell function. */
import { assertEquals } from "@std/assert";
import { writableCheckOf } from "../../../src/model/mod.ts";

const writable = writableCheckOf("mysql");
const DOWN = "ERROR 2002 (HY000): Can't connect to local server through socket '/run/s' (2)";
const DENIED = "ERROR 1045 (28000): Access denied for user 'root'@'localhost'";

async function passes(
  code: string,
  reply: string,
  statement: string,
  HA_RSCTMP = "",
): Promise<boolean> {
  const client = `mysql() {
    case $reply in ERROR*) echo "$reply" >&2; return 1 ;; esac
    case $3 in "${statement}"*) echo "$reply" ;; *) echo "ERROR 1064 (42000)" >&2; return 1 ;; esac
  }`;
  const args = ["-c", `${client}\n${code}`];
  return (await new Deno.Command("sh", { args, env: { reply, HA_RSCTMP } }).output()).success;
}

Deno.test("a read-only or stopped MariaDB fails its check, and a full one keeps its last result", async () => {
  const cases = [
    ["read_only\tOFF", true],
    ["read_only\tON", false],
    ["read_only\tNO_LOCK", false],
    ["", false],
    [DOWN, false],
    ["ERROR 1040 (08004): Too many connections", false],
    ["read_only\tOFF", true],
    [DENIED, true],
    ["ERROR 1040 (08004): Too many connections", true],
    ["ERROR 2002 (HY000): … cannot be verified: 1040 - Too many connections", true],
  ] as const;
  const directory = await Deno.makeTempDir();
  for (const [reply, expected] of cases) {
    assertEquals(await passes(writable, reply, "show variables", directory), expected, reply);
  }
  await Deno.remove(directory, { recursive: true });
});
