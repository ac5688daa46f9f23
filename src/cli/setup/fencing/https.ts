/** Queries a hypervisor's API from a node. curl trusts the same certificates as the agents. */
import * as v from "valibot";
import type { RootShellHost } from "../../ssh/host.ts";
import {
  type Device,
  type Endpoint,
  lastLine,
  loginParams,
  PASSWORD_PARAMS,
  type Survey,
} from "./method.ts";

/** Options of curl. They travel on standard input, because they contain credentials. */
type Options = readonly (readonly [name: string, value: string])[];

const END = "\nhb-status ";
const UNTRUSTED: readonly number[] = [51, 60];

export const httpsParams = ({ endpoints, isInsecure }: Survey): Device["params"] => ({
  ...loginParams(endpoints[0]!),
  ...PASSWORD_PARAMS,
  [isInsecure ? "ssl_insecure" : "ssl_secure"]: "true",
});

export class Api {
  constructor(
    private readonly host: RootShellHost,
    private readonly endpoint: Endpoint,
    private readonly root: string,
    private readonly isInsecure: boolean,
  ) {}

  /** Returns a reply for each path, and aborts unless all have the form of the schema. */
  async request<Reply>(
    paths: readonly string[],
    options: Options,
    schema: v.GenericSchema<unknown, Reply>,
  ): Promise<readonly Reply[]> {
    if (paths.length === 0) return [];
    const { host, endpoint: { host: server, user } } = this;
    const all: Options = [
      ...options,
      ["write-out", `${END}%{http_code}\n`],
      ...paths.map((path) => ["url", this.root + path] as const),
    ];
    const { status, stdout, stderr } = await host.shell.run(
      `curl -q -sSg${this.isInsecure ? "k" : ""} --noproxy '*' --fail-early -m 20 -K -`,
      all.map(([name, value]) =>
        `${name} = "${value.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"\n`
      ).join(""),
    );
    if (UNTRUSTED.includes(status)) {
      host.fail(
        `Certificate not trusted: ${server}: ${stderr.split("\n")[0]}. Use a name that the ` +
          "certificate contains, and install its CA on this node (RHEL: trust anchor CA.crt; " +
          "Debian: copy it to /usr/local/share/ca-certificates, and run update-ca-certificates). " +
          "To send the password to an unverified server, add --fence-insecure.",
      );
    }
    if (status !== 0) host.fail(`Fence device unreachable: ${server}: ${lastLine(stderr)}`);
    const parts = stdout.split(new RegExp(`${END}(\\d+)\n`));
    return paths.map((path, at) => {
      const [body, code] = parts.slice(2 * at);
      if (code === "401") {
        host.fail(`Fence login failed: ${server} rejects the user ${user} or the password.`);
      }
      const reply = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), body);
      return code === "200" && reply.success ? reply.output : host.fail(
        `Fence device failed: unexpected reply (HTTP ${code}) from ${this.root}${path}. Check ` +
          `the server in --fencing and the permissions of ${user}.`,
      );
    });
  }
}
