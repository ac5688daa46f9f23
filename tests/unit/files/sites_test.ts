/** Tests which sites hb finds in a server's configuration. */
import { assertEquals } from "@std/assert";
import { DIALECTS } from "../../../src/files/names/directives.ts";

const sitesIn = (server: string, ...files: string[]): string[] => {
  const bases = new Map();
  return files.flatMap((text) => DIALECTS.get(server)!.sitesIn!(text, bases)).map((one) =>
    `${one.scheme} ${one.name} ${one.address} ${one.port}${one.hasSerial ? " serial" : ""}`
  );
};

Deno.test("nginx has a site for each name and port of an HTTP server", () => {
  const text = `upstream app { server 127.0.0.1:9000; }
    server { listen 80 default_server; listen [::]:80; server_name _; root /srv; }
    server
    { listen 8443 ssl; listen 8443 quic; listen 10.0.0.9; listen unix:/run/a; listen 81 proxy_protocol;
      server_name Shop.test "*.shop.test" ~^x$ $host; # server_name old.test;
      location / { proxy_pass http://app; } }
    server { server_name .moved.test; include tls.conf; return 301 https://shop.test; }
    server { listen [::]:8080; location / { return 200; } }`;
  assertEquals(sitesIn("nginx", text), [
    "http localhost 127.0.0.1 80",
    "https shop.test 127.0.0.1 8443",
    "https www.shop.test 127.0.0.1 8443",
    "http shop.test 10.0.0.9 80",
    "http www.shop.test 10.0.0.9 80",
    "http moved.test 127.0.0.1 80",
    "https moved.test 127.0.0.1 443",
    "http localhost ::1 8080",
  ]);
});

Deno.test("no site is on a port that may forward another protocol", () => {
  const stream = `stream { server { listen 3306; proxy_pass db; }
    server { listen 993 ssl; server_name mail.test; proxy_pass imap; } }
    mail { server { listen 25; server_name mail.test; protocol smtp; } }`;
  assertEquals(sitesIn("nginx", stream), []);
  const haproxy = `listen db\n bind :3306\n server a 10.0.0.1:3306
    frontend web\n bind :80,[::1]:81\n bind *:8443 ssl crt /a.pem\n bind :82 accept-proxy
     use_backend shop if { hdr(host) -i shop.test }
    backend shop\n server a 10.0.0.1:80`;
  assertEquals(sitesIn("haproxy", haproxy), [
    "http shop.test 127.0.0.1 80",
    "http shop.test ::1 81",
    "https shop.test 127.0.0.1 8443",
  ]);
});

Deno.test("httpd has a site for each name and address of a virtual host", () => {
  const text = `<VirtualHost *:80 10.0.0.9:81>\n ServerName http://shop.test:80\n</VirtualHost>
    ServerName host.test
    <virtualhost _default_:8443>\n SSLEngine On\n ServerAlias a.test b.test\n</virtualhost>`;
  assertEquals(sitesIn("httpd", text), [
    "http shop.test 127.0.0.1 80",
    "http shop.test 10.0.0.9 81",
    "https a.test 127.0.0.1 8443",
    "https b.test 127.0.0.1 8443",
  ]);
});

Deno.test("only a zone that BIND neither updates nor signs has a comparable serial", () => {
  const zones = `zone "Example.org." IN { type master; file "a"; };
    zone "." { type hint; file "root"; }; // zone "old" { type master; };
    zone "copy" { type secondary; primaries { 10.0.0.1; }; };
    zone "dhcp" { type primary; allow-update { key a; }; };
    zone "signed" { type primary; inline-signing yes; };`;
  const [first, ...others] = ["example.org", "copy", "dhcp", "signed"]
    .map((name) => `dns ${name} 127.0.0.1 53`);
  assertEquals(sitesIn("named", zones), [`${first} serial`, ...others]);
  assertEquals(sitesIn("named", "options { dnssec-policy default; };", zones), [first, ...others]);
});
