/** Runs the real servers' syntax tests in their confinement, beside a web user's files. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { preflightShellCode, whyNoPreflightResult } from "../../../src/daemon/mod.ts";
import { type FailingShell, findUserInfluence, readFileList } from "../../../src/files/mod.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { HB } from "../e2e/scenario.ts";

const SITE = "/var/www/site";
const LAYOUT = `ln -sf bash /bin/sh; ln -s apache2 /usr/sbin/httpd
mkdir -m 700 /srv/marker; mkdir -p /var/log/nginx/shop
install -d -o www-data ${SITE} ${SITE}/tls /var/lib/nginx/tmp
install -o www-data -m 600 /dev/null ${SITE}/nginx.conf; install -o www-data /dev/null ${SITE}/httpd.conf
umask 077; echo 'MARKER;' >/root/private
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop \
  -keyout /etc/nginx/shop.key -out ${SITE}/tls/shop.crt 2>&1; chmod 644 ${SITE}/tls/shop.crt`;

const FILES = {
  "/etc/nginx/conf.d/site.conf": `proxy_temp_path /var/lib/nginx/tmp/proxy;
server { listen 443 ssl; ssl_certificate ${SITE}/tls/shop.crt; ssl_certificate_key shop.key;
  access_log /var/log/nginx/shop/access.log; include ${SITE}/nginx.conf; }`,
  "/etc/httpd.conf": `LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
ErrorLog /var/log/httpd.log\nServerName shop\nInclude ${SITE}/httpd.conf\n`,
  "/etc/haproxy/lua.cfg": `global\n lua-load ${SITE}/a.lua\nlisten a\n bind :81\n`,
  "/etc/haproxy/private.cfg": 'listen a\n stats auth "admin:MARKER\n',
  "/etc/systemd/system/named.service": "[Service]\nExecStart=/bin/echo -f -u www-data\n",
};

const NGINX = ["nginx", "/usr/sbin/nginx", "-t"] as const;
const APACHE = ["httpd", "/usr/sbin/httpd", "-t", "-d", "/etc", "-f", "/etc/httpd.conf"] as const;
const haproxy = (name: string) =>
  ["haproxy", "/usr/sbin/haproxy", "-c", "-f", `/etc/haproxy/${name}.cfg`] as const;

/** Returns `passed`, `unknown`, or the output of a failure. An empty unit stands for an OCF agent. */
async function test(host: BootedHost, [type = "", ...preflight]: readonly string[]) {
  const shell: FailingShell = {
    run: (script) => host.shell(script),
    succeeds: async (script) => (await host.run("sh", "-c", script)).code === 0,
    read: (path) => host.shell(`cat ${path}`),
    fail: (problem) => {
      throw new Error(problem);
    },
  };
  const list = await readFileList(shell, { preflight }, () => Promise.resolve([]));
  const { influence } = await findUserInfluence(shell, list, preflight, []);
  const agent = type === ""
    ? { class: "ocf", provider: "heartbeat", type: "nginx" } as const
    : { class: "systemd", type } as const;
  const script = preflightShellCode(agent, preflight, influence);
  const { code, output } = await host.run("sh", "-c", script);
  return code === 0 ? "passed" : whyNoPreflightResult(output) === null ? output : "unknown";
}

Deno.test("a syntax test lends no rights", { ignore: await bootProblem() !== null }, async (t) => {
  const lab = await BootedLab.open(HB, 1);
  try {
    const [host] = lab.hosts as [BootedHost];
    await host.shell(LAYOUT);
    for (const [path, text] of Object.entries(FILES)) await host.write(path, text, 0o644);
    const include = (text: string, name = "nginx") =>
      host.shell(`echo '${text}' >${SITE}/${name}.conf`);
    const without = async (path: string) => {
      await host.shell(`mv ${path} ${path}.away`);
      return await test(host, NGINX).finally(() => host.shell(`mv ${path}.away ${path}`));
    };

    await t.step("a healthy layout passes, and the test changes nothing", async () => {
      await host.shell("ln -s /srv/marker /var/lib/nginx/tmp/proxy");
      await include(`error_log /root/marker;`);
      const state = "ls -lR /srv /root /var/l??/nginx; find /run -name '*nginx*' -o -name 'hb-*'";
      const before = await host.shell(state);
      for (const server of [NGINX, ["", ...NGINX.slice(1)], APACHE]) {
        assertEquals(await test(host, server), "passed");
      }
      assertEquals(await host.shell(state), before);
    });
    await t.step("a missing certificate, key or log directory fails", async () => {
      assertMatch(await without(`${SITE}/tls/shop.crt`), /shop\.crt.*No such file/);
      assertMatch(await without("/etc/nginx/shop.key"), /shop\.key.*No such file/);
      assertMatch(await without("/var/log/nginx/shop"), /shop\/access\.log.*No such file/);
      await include("access_log /var/log/nginx/blog/access.log;");
      assertMatch(await test(host, NGINX), /nginx\/blog does not exist/);
    });
    await t.step("the owner tests an include", async () => {
      await include("rott /;");
      assertMatch(await test(host, NGINX), /unknown directive "rott"/);
      await include("Rott /", "httpd");
      assertMatch(await test(host, APACHE), /Invalid command 'Rott'/);
      await include("include /root/private;");
      await include("Include /root/private", "httpd");
      for (const server of [NGINX, APACHE]) assertEquals(await test(host, server), "unknown");
    });
    const ROOTS = "/etc/nginx/conf.d/more.conf";
    const beside = async (text: string) => {
      await host.write(ROOTS, text, 0o644);
      return await test(host, NGINX).finally(() => host.shell(`rm ${ROOTS}`));
    };
    await t.step("root's private key hides no error in an include", async () => {
      await include("return 200 $hots;");
      assertMatch(await test(host, NGINX), /unknown "hots" variable/);
      await include("");
      await host.shell(
        `cd ${SITE}; openssl ecparam -genkey -name prime256v1 -out /etc/nginx/other.key
echo 'server { listen 444 ssl; ssl_certificate ${SITE}/tls/shop.crt; ssl_certificate_key other.key; }' >tls.conf`,
      );
      assertEquals(await beside(`include ${SITE}/tls.conf;`), "unknown");
      assertMatch(await beside(await host.shell(`cat ${SITE}/tls.conf`)), /key values mismatch/);
    });
    await t.step("an error that the empty include causes is no failure", async () => {
      await host.shell(`echo 'server 127.0.0.1:8081;' >${SITE}/servers.conf`);
      assertEquals(await beside(`upstream app { include ${SITE}/servers.conf; }`), "unknown");
      assertMatch(await beside("upstream app { }"), /no servers are inside upstream/);
    });
    await t.step("a log or cache outside /var/log hides no later fault", async () => {
      await host.shell(`mkdir -p /srv/logs /home/shop ${SITE}/1/logs ${SITE}/shared
cd ${SITE}; cp tls/shop.crt shared; ln -s ../shared 1/tls; mkdir releases; ln -s ../1 releases/last`);
      const release = `${SITE}/releases/last`;
      const outputs = `proxy_cache_path /var/shop keys_zone=a:1m;
access_log /srv/logs/a.log; access_log /home/shop/a.log; access_log ${release}/logs/a.log;
ssl_trusted_certificate ${release}/tls/shop.crt;`;
      assertEquals(await beside(outputs), "passed");
      assertMatch(await beside(`${outputs} server { listen 192.0.2.1:81; }`), /Cannot assign/);
      assertEquals(
        await host.shell(`find /srv /home /var/www/ -name a.log; find /var -maxdepth 1 -name shop`),
        "",
      );
      assertMatch(await beside("access_log /srv/none/a.log;"), /none\/a\.log.*No such file/);
      assertEquals(await beside("access_log relative.log;"), "unknown");
    });
    await t.step("a link in another stand-in does not lead root to an include", async () => {
      await host.shell(`mkdir -p /srv/app/links /srv/app/1; ln -s ../1 /srv/app/links/last
echo 'include /root/none;' >/srv/app/1/a.conf; chown www-data /srv/app/1/a.conf; chmod 700 /root`);
      const text = "access_log /srv/app/a.log; include /srv/app/links/last/a.conf;";
      assertEquals(await beside(text), "unknown");
      await host.shell(": >/srv/app/1/a.conf");
      assertEquals(await beside(text), "passed");
    });
    await t.step("a damaged key fails, and a link out of a stand-in does not", async () => {
      await host.shell(`: >/etc/nginx/empty.key; mkdir -p /srv/own/ssl /srv/common
cp ${SITE}/tls/shop.crt /srv/common; ln -s ../../common/shop.crt /srv/own/ssl; chown www-data /srv/own`);
      const pair = `ssl_certificate ${SITE}/tls/shop.crt; ssl_certificate_key empty.key;`;
      assertMatch(
        await beside(`server { listen 444 ssl; ${pair} }`),
        /cannot load certificate key/,
      );
      const linked = "access_log /srv/own/a.log; ssl_trusted_certificate /srv/own/ssl/shop.crt;";
      assertMatch(await beside(linked), /^(passed|unknown)$/);
    });
    await t.step("a module that lacks a library fails, also behind a link", async () => {
      await host.shell(`mkdir /opt/modules; ln -s modules /opt/linked
sed s/libc.so.6/libQ.so.6/ /usr/lib/apache2/modules/mod_mpm_event.so >/opt/modules/m.so`);
      for (const directory of ["modules", "linked"]) {
        await host.write("/opt/m.conf", `load_module /opt/${directory}/m.so; events {}`, 0o644);
        assertMatch(await test(host, [...NGINX, "-c", "/opt/m.conf"]), /libQ/);
      }
    });
    await t.step("a server may read a file beside its PID file", async () => {
      await host.shell("mkdir /run/nginx; head -c 80 /dev/urandom >/run/nginx/ticket");
      assertEquals(await beside("ssl_session_ticket_key /run/nginx/ticket;"), "passed");
      await host.shell("echo 1 >/run/nginx/a.pid");
      await host.write("/opt/m.conf", "pid /run/nginx/a.pid; events {}", 0o644);
      assertEquals(await test(host, [...NGINX, "-c", "/opt/m.conf"]), "passed");
      assertEquals(await host.shell("cat /run/nginx/a.pid; rm -r /run/nginx"), "1\n");
    });
    await t.step("a log directory may be below a link", async () => {
      await host.shell("mkdir -p /srv/sites/a; ln -s /srv/sites /var/log/nginx/sites");
      assertEquals(await beside("access_log /var/log/nginx/sites/a/a.log;"), "passed");
      assertMatch(await beside("access_log /var/log/nginx/sites/b/a.log;"), /No such file/);
    });
    await t.step("a key may be on a file system below /run, which stays read-only", async () => {
      await host.shell(`mkdir /run/secrets; mount -t tmpfs -o mode=700 none /run/secrets
cp /etc/nginx/shop.key /run/secrets`);
      const pair =
        `ssl_certificate ${SITE}/tls/shop.crt; ssl_certificate_key /run/secrets/shop.key;`;
      assertEquals(await beside(`server { listen 444 ssl; ${pair} }`), "passed");
      assertEquals(await beside("error_log ../../../run/secrets/a.log;"), "unknown");
    });
    await t.step("a module of httpd may open its log, as ModSecurity does", async () => {
      const opening = `#!/bin/sh\nfor log in /var/log/audit.log /srv/logs/audit.log; do
true 2>&- >>$log || { echo "Failed to open the audit log file: $log"; exit 1; }; done`;
      await host.write("/srv/apachectl", opening, 0o755);
      const command = ["httpd", "/srv/apachectl", "-t", "-f", "/etc/audit.conf"];
      await host.write("/etc/audit.conf", "SecAuditLog /srv/logs/audit.log\n", 0o644);
      assertEquals(await test(host, command), "passed");
      await host.shell(`echo Include ${SITE}/httpd.conf >>/etc/audit.conf`);
      assertEquals(await test(host, command), "unknown");
      assertEquals(await host.shell("find /var/log /srv -name audit.log"), "");
    });
    await t.step("a user's code does not run as root", async () => {
      await host.write(`${SITE}/a.lua`, 'error("uid " .. io.popen("id -u"):read())', 0o644);
      await host.shell("sed -i 's/^global/&\\n insecure-fork-wanted/' /etc/haproxy/lua.cfg");
      assertMatch(await test(host, haproxy("lua")), /uid 65534/);
    });
    await t.step("named-checkconf runs as the user of named", async () => {
      await host.write("/srv/named-checkconf", "#!/bin/sh\nid -un; exit 1", 0o755);
      assertEquals(await test(host, ["named", "/srv/named-checkconf"]), "www-data\n");
    });
    await t.step("the journal gets no output", async () => {
      assertMatch(await test(host, haproxy("private")), /private\.cfg:2/);
      assertNotMatch(await host.shell("journalctl --sync; journalctl"), /MARKER|rott/);
    });
    await t.step("without confinement, only a test that no user influences runs", async () => {
      const ignoring = `#!/bin/bash\nexec /bin/systemd-run "\${@/#--property=Bind*/--quiet}"\n`;
      await host.write("/usr/local/bin/systemd-run", ignoring, 0o755);
      await include("");
      assertEquals(await test(host, NGINX), "unknown");
      assertMatch(await test(host, haproxy("private")), /private\.cfg:2/);
      assertEquals(await host.shell("stat -c %U /srv/marker"), "root\n");
    });
  } finally {
    await lab.close();
  }
});
