/** The choice between a web server's bare address and its named sites. */
import { assertEquals } from "@std/assert";
import { strongestOf, tryChecks } from "../../../src/cli/setup/check_trial.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const n1 = asNodeName("n1");
const MANY = [..."abcdefgh"].map((one) => `${one}.test`).join(" ");

const FILE = "200\nLast-Modified: 1";
const APPLICATION = "200\nContent-Length: 1";
const TO_WWW = "301\nLocation: http://www.alias.test/";
const ALIAS = "301\nLocation: http://example.test/";

/**
 * The server's names, the one to check, the default server's response, and that of the other sites.
 * The default server also has the names shop.test and www.alias.test. If the virtual IP is the last
 * name, it has its own site on this port.
 */
const CASES: readonly (readonly [string, string | undefined, string?, string?])[] = [
  ["blog.test", "blog.test"],
  ["shop.test blog.test", undefined],
  ["blog.test shop.test", undefined],
  [`${MANY} shop.test`, undefined],
  ["blog.test 192.168.1.100", undefined],
  ["blog.test 192.168.1.100", "blog.test", ALIAS],
  ["192.168.1.100 blog.test", undefined],
  ["192.168.1.100; listen 80 default_server; } server { server_name blog.test", undefined],
  ["192.168.1.100; listen 8080; } server { server_name blog.test", "blog.test"],
  ["alias.test .www.alias.test www.blog.test", undefined, FILE, TO_WWW],
  ["alias.test *.www.alias.test www.blog.test", "www.blog.test", FILE, TO_WWW],
  ["alias.test *.alias.test www.blog.test", undefined, FILE, TO_WWW],
  ["alias.test www.blog.test; ServerAlias www.alias.test\n", undefined, FILE, TO_WWW],
  ["alias.test www.blog.test", "www.blog.test", FILE, TO_WWW],
  ["blog.test", "blog.test", ALIAS],
  ["blog.test; return 200", "blog.test", "200\nContent-Type: application/octet-stream"],
  ["blog.test; return 200", undefined, "200\nContent-Type: text/html"],
  ["blog.test; return 200", undefined, "302\nContent-Type: text/plain"],
  ["blog.test", undefined, "200\nContent-Type: text/plain"],
  ["old.test www.blog.test", "www.blog.test", FILE, "301\nLocation: http://partner.example/"],
  ["blog.test", "blog.test", FILE, "302\nLocation: http://login.test/"],
  ["blog.test", "blog.test", FILE, "301\nLocation: http://blog.test/home/"],
  ["blog.test", "blog.test", "302\nLocation: http://blog.test/"],
  ["blog.test", "www.blog.test", FILE, "301\nLocation: http://www.blog.test/"],
  ["blog.test", undefined, FILE, "301\nLocation: http://shop.test/"],
  ["blog.test", undefined, APPLICATION, ALIAS],
  ["blog.test", undefined, APPLICATION, FILE],
  ["blog.test", undefined, "302\nLocation: /login", FILE],
];

function reply([names, , usual = FILE, other = APPLICATION]: typeof CASES[0], command: string) {
  if (command.includes("server_?name")) return `server { server_name ${names};`;
  if (command.includes("Host: www.alias.")) return `HTTP/1.1 ${usual}`;
  if (names.endsWith(".100") && command.includes("Host: hb.invalid")) return "HTTP/1.1 404";
  if (command.includes("Host: www.")) return `HTTP/1.1 ${APPLICATION}`;
  const isOther = /Host: (?!shop)\w+\.test/.test(command);
  return command.includes("/dev/tcp") ? `HTTP/1.1 ${isOther ? other : usual}` : "";
}

Deno.test("the set-up leaves the bare address only if the default server is no site", async () => {
  for (const one of CASES) {
    const host = new RootShellHost(n1, {
      run: (script, input) =>
        Promise.resolve({ status: 0, stdout: reply(one, script + input), stderr: "" }),
      close: () => Promise.resolve(),
    });
    const site = { hosts: [host], vip: "192.168.1.100", ports: [80], files: ["/etc/nginx"] };
    assertEquals(strongestOf(await tryChecks(site))!.check.page!.host, one[1], one.join());
  }
});

Deno.test("the set-up finds a site that has only HTTPS behind the packaged page", async () => {
  for (
    const [header, names, expected] of [
      ["Last-Modified: 1", "server_name shop.test;", 443],
      ["Content-Length: 2", "server_name shop.test;", 80],
      ["Last-Modified: 1", "server { server_name 192.168.1.100; } server_name admin.test;", 80],
      ["Last-Modified: 1", "server { listen 443 ssl; server_name 192.168.1.100; }", 443],
    ] as const
  ) {
    const pageOf = (script: string) =>
      script.includes("curl") ? "HTTP/1.1 200\nContent-Length: 1" : `HTTP/1.1 200\n${header}`;
    const host = new RootShellHost(n1, {
      run: (script) => {
        const stdout = script.includes("server_?name") ? names : pageOf(script);
        return Promise.resolve({ status: 0, stdout, stderr: "" });
      },
      close: () => Promise.resolve(),
    });
    const site = {
      hosts: [host],
      vip: "192.168.1.100",
      ports: [80, 8080, 443],
      files: ["/etc/nginx"],
    };
    assertEquals(strongestOf(await tryChecks(site))!.check.port, expected);
  }
});

Deno.test("the virtual IP's site on another port beats only a name that may lead elsewhere", async () => {
  const [login, outside] = ["/login", "http://elsewhere.test/"].map((to) => `302\nLocation: ${to}`);
  for (
    const [named, own, expected] of [
      [login, APPLICATION, "shop.test"],
      [outside, APPLICATION, "192.168.1.100"],
      [outside, login, "192.168.1.100"],
      [outside, "302\nLocation: https://192.168.1.100/login", "192.168.1.100"],
      [outside, "302\nLocation: https://shop.test/", "shop.test"],
      [outside, "302\nLocation: https://www.shop.test/", "shop.test"],
      [outside, "200\nLast-Modified: 2", "shop.test"],
    ]
  ) {
    const replyTo = (script: string) => {
      if (script.includes("server_?name")) {
        return "server { server_name shop.test *.shop.test; } server { listen 443; server_name 192.168.1.100; }";
      }
      if (script.includes("curl")) return `HTTP/1.1 ${own}`;
      return `HTTP/1.1 ${script.includes("Host: shop") ? named : FILE}`;
    };
    const host = new RootShellHost(n1, {
      run: (script, input) =>
        Promise.resolve({ status: 0, stdout: replyTo(script + input), stderr: "" }),
      close: () => Promise.resolve(),
    });
    const site = { hosts: [host], vip: "192.168.1.100", ports: [80, 443], files: ["/etc/nginx"] };
    assertEquals(strongestOf(await tryChecks(site))!.check.page!.host, expected, `${named} ${own}`);
  }
});
