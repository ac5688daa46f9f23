/** Runs the validation of `hb setup --config` with the agents of the package resource-agents. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { planAgentValidation } from "../../../src/cli/setup/agent_validation.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import type { AgentExecutionEnvironment } from "../../../src/engine/executor/mod.ts";
import { openRootShell } from "../../../src/host/process/root_shell.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { onHost } from "../../unit/daemon/run_agent_rig.ts";

const ignore = Deno.uid() !== 0 ||
  await Deno.stat("/usr/lib/ocf/resource.d/heartbeat/pgsql").then(() => false, () => true);

/** Returns the warnings for a promotable clone with these keys. */
async function validate(keys: string, environment: AgentExecutionEnvironment): Promise<string> {
  const text = `[cluster]\nname = "shop"\n${TWO_NODES}
[[clone]]\nname = "dbs"\nof = "db"\npromotable = true\nnotify = true
[[resource]]\nname = "db"\n${keys}\n`;
  const { config, problems } = parseConfig(text, "cluster.toml");
  assert(config !== null, JSON.stringify(problems));
  const shell = await openRootShell(null);
  assert(shell.ok);
  const warnings: string[] = [];
  const [step] = planAgentValidation(new RootShellHost(environment.node, shell.value), config, {
    agentHost: () => environment,
    printError: (line) => void warnings.push(String(line)),
  });
  await step?.run();
  await shell.value.close();
  return warnings.join("\n");
}

Deno.test(
  "the set-up warns of what pgsql rejects, and keeps postgresql.conf",
  { ignore },
  () =>
    onHost(async (host) => {
      const data = `${host.stateDir}/data`;
      const pgsql = (
        more: string,
      ): string => `agent = "ocf:heartbeat:pgsql"\n[resource.params]\n${more}
      pgdata = "${data}"\ntmpdir = "${data}/tmp"\npgdba = "root"\npgctl = "/bin/true"
      psql = "/bin/true"\nrep_mode = "sync"\nnode_list = "n1 n2"\nmaster_ip = "192.0.2.1"`;
      assertMatch(
        await validate(pgsql(""), host),
        /^Warning: .*data\/postgresql.conf doesn't exist/,
      );
      const settings = "unix_socket_directories = '/tmp'\n";
      await Deno.mkdir(data, { recursive: true });
      await Deno.writeTextFile(`${data}/PG_VERSION`, "15\n");
      await Deno.writeTextFile(`${data}/postgresql.conf`, settings);
      assertMatch(await validate(pgsql(""), host), /^Warning: .*socketdir can't be empty/);
      assertEquals(await validate(pgsql('socketdir = "/tmp"'), host), "");
      assertEquals(await Deno.readTextFile(`${data}/postgresql.conf`), settings);
    }),
);

Deno.test(
  "the set-up validates at level 10, and prints no password",
  { ignore },
  () =>
    onHost(async (host) => {
      const directory = `${host.stateDir}/resource.d/site`;
      await Deno.mkdir(directory, { recursive: true });
      await Deno.writeTextFile(
        `${directory}/app`,
        '#!/bin/sh\necho "ocf-exit-reason:$1 $OCF_CHECK_LEVEL $OCF_RESKEY_password"; exit $OCF_RESKEY_rc',
        { mode: 0o755 },
      );
      const exitWith = (status: number): Promise<string> =>
        validate(
          `agent = "ocf:site:app"\nparams = { rc = "${status}", password = "it's $secret", a-b = "c" }`,
          { ...host, ocfRoot: host.stateDir },
        );
      assertMatch(await exitWith(6), /: validate-all 10 \*{4}\. /);
      assertEquals([await exitWith(0), await exitWith(3)], ["", ""]);
    }),
);

Deno.test(
  "the set-up does not let nginx's agent run a syntax test",
  { ignore },
  () =>
    onHost(async (host) => {
      const [server, file] = [`${host.stateDir}/nginx`, `${host.stateDir}/nginx.conf`];
      await Deno.mkdir(host.stateDir, { recursive: true });
      await Deno.writeTextFile(server, `#!/bin/sh\necho "$@" >>${file}\n`, { mode: 0o755 });
      await Deno.writeTextFile(file, "");
      const params = `params = { httpd = "${server}", configfile = "${file}" }`;
      await validate(`agent = "ocf:heartbeat:nginx"\n${params}`, host);
      assertEquals(await Deno.readTextFile(file), "");
    }),
);
