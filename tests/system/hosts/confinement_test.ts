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
