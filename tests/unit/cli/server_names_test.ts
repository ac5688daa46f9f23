/** Reads real files with the real grep. */
import { assertEquals } from "@std/assert";
import { readServerNames } from "../../../src/cli/setup/server_names.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const host = new RootShellHost(asNodeName("n1"), {
  run: async (script) => {
    const { code, stdout } = await new Deno.Command("sh", { args: ["-c", script] }).output();
    return { status: code, stdout: new TextDecoder().decode(stdout), stderr: "" };
  },
  close: () => Promise.resolve(),
});

async function read(text: string) {
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(file, text);
    const { names, virtualHosts } = await readServerNames(host, [file]);
    return [
      names,
      virtualHosts.map(({ aliases, ports }) => `${aliases.join(" ").trim()}@${ports}`),
    ];
  } finally {
    await Deno.remove(file);
  }
}

Deno.test("each of nginx's server blocks has its own names and ports", async () => {
  const text = `upstream app {
  server 10.0.0.1:8000;
}
server {
  listen 80 default_server;
  listen [::]:8080;
  # listen 81;
  server_name 10.0.0.100;
}
server
{
  server_name "shop.test";
  listen 10.0.0.100:443 ssl;
}
server { listen 10.0.0.100; server_name .blog.test; }
`;
  const expected = [["shop.test"], ["10.0.0.100@80,8080", "shop.test@443", ".blog.test@"]];
  assertEquals(await read(text), expected);
  assertEquals(await read(text.replaceAll("\n", "\r\n")), expected);
});

Deno.test("httpd's global name and ports belong to no virtual host", async () => {
  const text = `<VirtualHost *:443>
  ServerName shop.test
  ServerAlias *.shop.test
</VirtualHost>
Listen 80
ServerName 10.0.0.100
<VirtualHost *>
  ServerName blog.test
</VirtualHost>
`;
  assertEquals(await read(text), [
    ["shop.test", "blog.test"],
    ["shop.test *.shop.test@443", "blog.test@"],
  ]);
});
