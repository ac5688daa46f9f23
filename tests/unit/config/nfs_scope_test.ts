/** Tests the warning for an NFS server that can fail over but has no `nfs_server_scope`. */
import { assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";

const EXAMPLE = Deno.readTextFileSync(new URL("../../../config/nfs.toml", import.meta.url));
const AGENT = 'agent = "ocf:heartbeat:nfsserver"';
const SCOPE = 'nfs_server_scope = "files"';
const UNSCOPED = EXAMPLE.replace(SCOPE, "");

Deno.test("if an NFS server's nfs_server_scope is missing or empty, parseConfig warns at the line of the resource's agent", () => {
  for (const text of [UNSCOPED, EXAMPLE.replace(SCOPE, 'nfs_server_scope = ""')]) {
    const { problems } = parseConfig(text, "");
    const line = text.split("\n").indexOf(AGENT) + 1;
    assertEquals(problems.map((problem) => [problem.severity, problem.line]), [["warning", line]]);
    assertMatch(problems[0]?.message ?? "", /^No NFS server scope: .* nfs_server_scope = "files"/);
  }
});

Deno.test("an NFS server can inherit nfs_server_scope from a template", () => {
  const text = UNSCOPED.replace(AGENT, 'template = "base"') +
    `[[template]]\nname = "base"\n${AGENT}\n`;
  assertEquals(parseConfig(text, "").problems.length, 1);
  assertEquals(parseConfig(`${text}params = { ${SCOPE} }\n`, "").problems, []);
});

Deno.test("a cloned NFS server gets no warning if it lacks nfs_server_scope", () => {
  const text = UNSCOPED.replace('"server", ', "") + '[[clone]]\nname = "servers"\nof = "server"\n';
  assertEquals(parseConfig(text, "").problems, []);
});
