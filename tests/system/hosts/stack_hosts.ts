/** Booted hosts with nginx, php-fpm, MariaDB and a shared disk, as in docs/start/stack.md. */
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { codeBlocks, readPage, sectionText } from "../../contracts/docs/markdown.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { HYPERVISOR_PASSWORD_FILE, imitateLibvirt } from "../../support/lab/hypervisor/mod.ts";
import { DISK_DEVICE, type SharedDisk } from "../../support/lab/shared_disk.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { Client } from "../services/client.ts";
import { unpack } from "../services/packages.ts";
import { WITHIN } from "./database_guide.ts";
import { replaceSite } from "./host_scenario.ts";
import { withLabNamesAndAddresses } from "./readme_steps.ts";
import { enableSsh } from "./ssh_access.ts";

/** An order is a row and a file. The list has only the orders with both. */
const APPLICATION = `<?php
$db = new mysqli("localhost", "shop", "secret", "shop");
if (isset($_POST["number"])) {
  $number = (int) $_POST["number"];
  $db->query("insert into orders values ($number)");
  $file = fopen("/srv/data/www/uploads/$number", "x");
  if (!fwrite($file, "$number") || !fsync($file)) http_response_code(500);
} elseif (isset($_GET["list"])) {
  foreach ($db->query("select number from orders") as ["number" => $number]) {
    if (@file_get_contents("/srv/data/www/uploads/$number") === $number) echo "$number\\n";
  }
} else echo gethostname();
`;

const SITE = `server {
  listen 80;
  root /srv/data/www;
  location / {
    include fastcgi_params;
    fastcgi_param SCRIPT_FILENAME $document_root/index.php;
    fastcgi_pass unix:/run/php/VERSION.sock;
  }
}
`;

const SCHEMA = `create user shop@localhost identified by 'secret';
create database shop;
grant all on shop.* to shop@localhost;
create table shop.orders (number bigint primary key);`;

export class StackHosts {
  /** Debian's unit of php-fpm. */
  php = "";
  readonly client: Client;

  /** @param timeout the seconds after which the client abandons a request. */
  constructor(readonly lab: BootedLab, readonly disk: SharedDisk, timeout = 1) {
    this.client = new Client(lab, {
      timeout,
      request: 'curl -fsS -d "number=$number" "http://$address/"',
      stored: `curl -fsS 'http://${SERVICE_ADDRESS}/?list'`,
    });
  }

  /** Leaves the other hosts as Debian's packages do: each service runs, with its default settings. */
  async install(hypervisor: BootedHost): Promise<void> {
    const nodes = this.lab.hosts.filter((host) => host !== hypervisor);
    await enableSsh(this.lab.hosts);
    await imitateLibvirt(this.lab, hypervisor, nodes);
    await nodes[0]!.copy(HB[0], "/opt/hb", 0o755);
    await unpack(this.lab, ["mariadb-server", "php-fpm", "php-mysql"]);
    const [version] = /[\d.]+/.exec(await this.lab.hosts[0]!.shell("ls /etc/php"))!;
    this.php = `php${version}-fpm`;
    await Promise.all(nodes.map(async (host) => {
      await this.disk.attachDevice(host);
      // The original upgrades the tables in the background.
      await host.write("/etc/mysql/debian-start", "#!/bin/sh\n", 0o755);
      await host.write(
        "/etc/mysql/mariadb.conf.d/90-small.cnf",
        "[mysqld]\ninnodb_log_file_size=8M\n",
      );
      await host.shell(`set -e; useradd --system mysql; ln -sf mariadb.cnf /etc/mysql/my.cnf
        mkdir -p /etc/php/${version}/fpm/conf.d
        printf 'extension=mysqlnd\\nextension=mysqli\\n' >/etc/php/${version}/fpm/conf.d/20-mysql.ini
        systemd-tmpfiles --create mariadb.conf ${this.php}.conf
        mariadb-install-db --user=mysql --skip-test-db
        rm -f /etc/init.d/*; systemctl enable --now ssh mariadb ${this.php} nginx`);
    }));
  }

  /** A code block of the page, for these hosts. */
  step(heading: string, index = 0): string {
    const page = withLabNamesAndAddresses(readPage("docs/start/stack.md"));
    return "set -e\n" + codeBlocks(sectionText(page, `## ${heading}`), "sh")[index]!
      .replaceAll(/\/dev\/disk\/by-id\/wwn-\w+/g, DISK_DEVICE)
      .replaceAll("/etc/my.cnf.d", "/etc/mysql/mariadb.conf.d").replaceAll("php-fpm", this.php);
  }

  setupCommand(): string {
    return this.step("Create the cluster").trim().replace("hb setup", "/opt/$&").replace(
      "@hypervisor",
      "@n3",
    ) +
      ` --fence-password-file ${HYPERVISOR_PASSWORD_FILE} --yes`;
  }

  /** Waits until the node serves the site, and a failover would work. */
  async awaitReady(active: BootedHost): Promise<void> {
    let status = "";
    await until(
      `${active.name} serves`,
      WITHIN,
      async () => {
        if (await this.server() !== active.name) return false;
        status = (await active.run("sh", "-c", this.step("Cut the power"))).output;
        return /^CLUSTER OK: 2 nodes online/.test(status);
      },
      () => status,
      1000,
    );
  }

  async configure(host: BootedHost): Promise<void> {
    await host.shell(this.step("Put the data on the disk", 1));
    await replaceSite(host, SITE.replace("VERSION", this.php));
  }

  /** Follows the page up to `hb setup`. */
  async putDataOnDisk(first: BootedHost, second: BootedHost): Promise<void> {
    await first.shell(`mariadb -e "${SCHEMA}"`);
    await first.shell(this.step("Put the data on the disk"));
    await Promise.all([first, second].map((host) => this.configure(host)));
    await first.shell("install -d -o www-data /srv/data/www /srv/data/www/uploads");
    await first.write("/srv/data/www/index.php", APPLICATION);
    await first.shell(this.step("Put the data on the disk", 3));
  }

  /** The name of the node that serves the site, or "". */
  async server(): Promise<string> {
    const { code, output } = await this.client.run(`curl -fsS -m 1 http://${SERVICE_ADDRESS}/`);
    return code === 0 ? output : "";
  }
}
