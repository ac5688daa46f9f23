/** Reads the configurations of web servers from a temporary directory, with a real shell. */
import { assertEquals } from "@std/assert";
import { dirname } from "node:path";
import { readFileList } from "../../../src/files/mod.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const host = new RootShellHost(asNodeName("n1"), {
  run: async (script) => {
    const { code, stdout } = await new Deno.Command("sh", { args: ["-ec", script] }).output();
    return { status: code, stdout: new TextDecoder().decode(stdout), stderr: "" };
  },
  close: () => Promise.resolve(),
});

/** `@` stands for the directory, and `KEY<CERTIFICATE` for a pair. */
const CASES: readonly (readonly [string, Readonly<Record<string, string>>, string])[] = [
  ["@/sbin/nginx -t", {
    "conf/nginx.conf":
      'http { include "../my sites/*.conf"; # include unused;\n include nginx.conf; }',
    "conf/unused": "",
    "my sites/a.conf": `server { ssl_certificate /r.crt; ssl_certificate
      /e.crt; ssl_certificate_key /r.key; ssl_certificate_key e.key; ssl_dhparam /\${name}.pem;
      ssl_trusted_certificate /etc/pki/tls/certs/ca-bundle.crt; }`,
  }, "conf/nginx.conf, my sites/a.conf, /r.crt, /e.crt, /r.key</r.crt, conf/e.key</e.crt"],
  ["httpd -t -f @/a/main", {
    "a/main": 'ServerRoot "@"\nIncludeOptional none/*.conf\ninclude conf.d',
    "conf.d/ssl": `SSLCertificateFile /a.crt\nSSLCertificateKeyFile \\\n a.key
      SSLCertificateFile /etc/pki/tls/certs/localhost.crt\nSSLCertificateChainFile /chain`,
  }, "a/main, conf.d/ssl, /a.crt, a.key</a.crt, /etc/pki/tls/certs/localhost.crt, /chain"],
  [
    "haproxy -c -f @/main -f @/more",
    {
      main: "crt-base /tls\nbind :443 ssl crt a.pem crt-list @/list",
      list: "b.pem [alpn h2] example.org",
      "more/b.cfg": "use_backend %[path,map_beg(/paths.map,app)]",
    },
    "main, more/b.cfg, /tls/a.pem, /tls/a.pem.key</tls/a.pem, list, /paths.map, /tls/b.pem, /tls/b.pem.key</tls/b.pem",
  ],
  ["named-checkconf @/named.conf", {
    "named.conf": `options { directory "@/var"; dump-file "dump"; }; include "@/zones";
      logging { channel a { file "log"; }; }; zone "." IN { type hint; file "named.ca"; };`,
    zones: `zone "a" { type master; file "a.zone"; allow-update { none; }; }; // include "no";
      zone "b" { type slave; masters { 192.0.2.1; }; file "b.zone"; };
      zone "c" { type primary; file "c.zone"; update-policy local; };
      /* zone "d" { type master; file "d.zone"; }; */`,
  }, "named.conf, zones, var/a.zone"],
  [
    "lighttpd -f @/main",
    { main: 'ssl.pemfile="/a.crt"\nssl.privkey = "/a.key"' },
    "main, /a.crt, /a.key</a.crt",
  ],
];

for (const [command, files, expected] of CASES) {
  Deno.test(`hb finds the files that the configuration of ${command} names`, async () => {
    const root = await Deno.makeTempDir();
    try {
      for (const [name, text] of Object.entries(files)) {
        await Deno.mkdir(dirname(`${root}/${name}`), { recursive: true });
        await Deno.writeTextFile(`${root}/${name}`, text.replaceAll("@", root));
      }
      await host.run(`chmod -R a+rwX ${root}`);
      const words = command.replaceAll("@", root).split(" ");
      const list = await readFileList(host, {}, () => Promise.resolve(words));
      const found = list.files.filter(({ place }) => place !== "host");
      const names = found.map(({ path, certificate }) =>
        certificate ? `${path}<${certificate}` : path
      );
      assertEquals(names.join(", ").replaceAll(`${root}/`, ""), expected);
      assertEquals(
        found.filter(({ isTrusted }) => isTrusted),
        found.filter(({ path }) => /\/(main|(nginx|named)\.conf|b\.cfg)$/.test(path)),
      );
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  });
}

Deno.test("a leftover is unused unless an include matches it, and an exclusion covers a tree", async () => {
  const root = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(
      `${root}/main`,
      "include conf.d/*.conf; include enabled/*; ssl_dhparam /own/a/dh; ssl_crl /b.local;",
    );
    const resource = {
      preflight: ["nginx", "-c", `${root}/main`],
      compareExclude: ["/ow?", "*.local"],
    };
    const { isUnused, files } = await readFileList(host, resource, () => Promise.resolve([]));
    const names =
      "main.rpmnew conf.d/a.conf~ conf.d/a.bak enabled/a~ enabled/.a.swp enabled/a.dpkg-old";
    assertEquals(
      names.split(" ").filter((name) => isUnused(`${root}/${name}`)),
      ["main.rpmnew", "conf.d/a.conf~", "enabled/.a.swp"],
    );
    assertEquals(files.slice(1).map(({ place }) => place), ["excluded", "excluded"]);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

// A matcher that backtracks never finishes this test.
Deno.test("the longest names are matched against includes and exclusions with many wildcards", async () => {
  const root = await Deno.makeTempDir();
  try {
    const [long, stars] = ["a".repeat(240), "*a".repeat(40)];
    await Deno.writeTextFile(
      `${root}/main`,
      `include conf.d/*.conf; include stars/${stars}b; include digits/*[[:digit:]]~;
      ssl_crl /${long}/${long}; ssl_crl /${long}b;`,
    );
    const resource = {
      preflight: ["nginx", "-c", `${root}/main`],
      compareExclude: [`${stars}b`, `/${stars}c`],
    };
    const { isUnused, files } = await readFileList(host, resource, () => Promise.resolve([]));
    const names = [
      "conf.d/shop.conf.48213.2027-01-04@11:15:21~",
      `conf.d/${long}.conf.rpmsave`,
      `stars/${long}~`,
      `digits/${long}1~`,
    ];
    assertEquals(names.map((name) => isUnused(`${root}/${name}`)), [true, true, true, false]);
    assertEquals(files.slice(1).map(({ place }) => place === "excluded"), [false, true]);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("a file's NUL bytes forge no other file, and a large file is read up to its limit", async () => {
  const root = await Deno.makeTempDir();
  try {
    const files = {
      main: "include *.conf;",
      "a.conf": "ssl_crl /a;\0/forged;\0\nssl_crl /b;",
      "b.conf": "",
      "c.conf": `ssl_crl /c;\0${" ".repeat(4 * 2 ** 20)}ssl_crl /late;`,
      "d.conf": "ssl_crl /d;",
    };
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${root}/${name}`, text);
    }
    await host.run(`chmod -R a+rwX ${root}`);
    const list = await readFileList(
      host,
      {},
      () => Promise.resolve(["nginx", "-c", `${root}/main`]),
    );
    assertEquals(
      list.files.map(({ path }) => path.replace(`${root}/`, "")).join(" "),
      "main a.conf b.conf c.conf d.conf /a /b /c /d",
    );
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
