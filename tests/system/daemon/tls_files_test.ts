/**
 * Gives damaged and unusual keys and certificates to everything that loads them. A pair that hb
 * wrongly accepts aborts this process on Deno 2.4.2, which the suite `fallback` uses.
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { EtcdGateway } from "../../../src/daemon/arbiter/etcd_gateway.ts";
import { runHealthCheckOnce } from "../../../src/daemon/checks/probe/run_check.ts";
import { loadConfigText, readConfigAndKeys } from "../../../src/daemon/core/cluster_files.ts";
import { readStatusPortCredentials } from "../../../src/daemon/http/status_access.ts";
import { NEEDS_OPENSSL } from "./certificate.ts";
import { arbiterConfig } from "./etcd_members.ts";

const MAKE_FILES = `
pair() {
  name=$1; shift
  openssl genpkey -algorithm "$@" -out $name.key
  openssl req -x509 -key $name.key -subj /O=$name -addext basicConstraints=CA:FALSE -out $name.crt
}
pair rsa RSA; pair other RSA; pair short RSA -pkeyopt rsa_keygen_bits:1024; pair pss RSA-PSS
for curve in P-256 P-384 P-521 secp256k1; do pair $curve EC -pkeyopt ec_paramgen_curve:$curve; done
pair ed25519 ed25519; pair ed448 ed448
openssl pkey -in rsa.key -traditional -out pkcs1.key
openssl pkey -in P-256.key -traditional -out sec1.key
openssl pkey -in rsa.key -aes128 -passout pass:secret -out encrypted.key
openssl pkey -in rsa.key -traditional -aes128 -passout pass:secret -out encrypted-pkcs1.key
openssl pkey -in rsa.key -outform DER -out der.key
cat rsa.crt other.crt >chain.crt; cat other.crt rsa.crt >reversed.crt; cat rsa.key rsa.crt >both
for kind in crt key; do
  head -c 500 rsa.$kind >truncated.$kind; sed 5d rsa.$kind >gap.$kind
  sed 's/$/\\r/' rsa.$kind >crlf.$kind
done
cat rsa.crt truncated.crt >truncated-chain.crt
: >empty; truncate -s 1G huge; mkfifo fifo; mkdir directory
echo k1 0123456789abcdef0123456789abcdef >keys; chmod 600 *
`;

const MISMATCH = /the key does not match the first certificate/;
const BAD_KEY = /the key is incomplete, encrypted or not in PEM format/;
const UNSUPPORTED = /the key is damaged or of an unsupported type/;
const BAD_CERTIFICATE = /a certificate is incomplete or not in PEM format/;

const UNREADABLE: readonly (readonly [file: string, problem: RegExp])[] = [
  ["huge", /huge: it is larger than 1 MiB/],
  ["fifo", /fifo: it is a FIFO/],
  ["directory", /directory: it is a directory/],
  ["der.key", /der\.key: it is not UTF-8 text/],
  ["missing", /missing"?: there is no such file/],
];

type PairCase = readonly [certificate: string, key: string, problem: RegExp | null];

const PAIRS: readonly PairCase[] = [
  ...["rsa", "P-256", "P-384", "P-521", "ed25519", "crlf"]
    .map((name): PairCase => [`${name}.crt`, `${name}.key`, null]),
  ["rsa.crt", "pkcs1.key", null],
  ["P-256.crt", "sec1.key", null],
  ["chain.crt", "rsa.key", null],
  ["both", "both", null],
  ["rsa.crt", "other.key", MISMATCH],
  ["rsa.crt", "sec1.key", MISMATCH],
  ["P-256.crt", "ed25519.key", MISMATCH],
  ["ed25519.crt", "pkcs1.key", MISMATCH],
  ["reversed.crt", "rsa.key", MISMATCH],
  ...["short", "pss", "secp256k1", "ed448"]
    .map((name): PairCase => [`${name}.crt`, `${name}.key`, UNSUPPORTED]),
  ["rsa.crt", "gap.key", UNSUPPORTED],
  ...["empty", "truncated.key", "encrypted.key", "encrypted-pkcs1.key", "rsa.crt"]
    .map((key): PairCase => ["rsa.crt", key, BAD_KEY]),
  ...["empty", "truncated.crt", "truncated-chain.crt", "gap.crt", "rsa.key"]
    .map((certificate): PairCase => [certificate, "rsa.key", BAD_CERTIFICATE]),
  ...UNREADABLE.flatMap(([file, problem]): PairCase[] => [
    [file, "rsa.key", problem],
    ["rsa.crt", file, problem],
  ]),
];

const CA_FILES: readonly (readonly [file: string, problem: RegExp | null])[] = [
  ["chain.crt", null],
  ["empty", null],
  ["truncated.crt", BAD_CERTIFICATE],
  ["truncated-chain.crt", BAD_CERTIFICATE],
  ["gap.crt", BAD_CERTIFICATE],
  ...UNREADABLE,
];

function assertOutcome(found: string | null, problem: RegExp | null): void {
  if (problem === null) assertEquals(found, null);
  else assertMatch(found ?? "accepted", problem);
}

/** Returns the problem of a request to `endpoint`, or null. */
async function requestProblem(
  endpoint: string,
  files: Parameters<typeof arbiterConfig>[1],
): Promise<string | null> {
  const gateway = new EtcdGateway(arbiterConfig([endpoint], files), []);
  const result = await gateway.within((call) => call("kv/txn", {}));
  await gateway.close();
  return result.ok ? null : result.problem;
}

/** Asserts that only a change of the configuration is refused. `files` begins in line 20. */
async function assertHostCheck(
  directory: string,
  files: string,
  problem: RegExp | null,
): Promise<void> {
  const options = { config: `${directory}/cluster.toml`, node: "n1" };
  const text = `[cluster]
name = "test"
keys = "${directory}/keys"

[[node]]
name = "n1"

[[node]]
name = "n2"

[[link]]
kind = "ucast"
interface = "lo"
addresses = { n1 = "127.0.0.1", n2 = "127.0.0.2" }

[arbiter]
kind = "etcd"
endpoints = ["https://127.0.0.1:2379"]

${files}
`;
  await Deno.writeTextFile(options.config, text);
  const change = await loadConfigText(text, options);
  assertOutcome(change.ok ? null : change.problem, problem);
  if (!change.ok) assertMatch(change.problem, /^new cluster\.toml:2[01]:\d+: error: Cannot use /);
  const start = await readConfigAndKeys(options.config, options.node, "start");
  assert(start.ok, "the daemon does not start");
  if (problem === null) assertNotMatch(start.value.warnings.join(), /Cannot use/);
  else assertMatch(start.value.warnings.join(), problem);
  assertEquals((await loadConfigText(text, options, "activation")).ok, !files.includes("missing"));
}

Deno.test({
  name: "every reader of keys and certificates",
  // The keys file must belong to root.
  ignore: NEEDS_OPENSSL.ignore || Deno.uid() !== 0,
  fn: async ({ step }) => {
    const cwd = await Deno.makeTempDir();
    // hb loads the files also for an endpoint without TLS, so one server suits every pair.
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      () => Response.json({}),
    );
    const address = `127.0.0.1:${server.addr.port}`;
    try {
      const made = await new Deno.Command("sh", { args: ["-ec", MAKE_FILES], cwd }).output();
      assert(made.success, new TextDecoder().decode(made.stderr));
      for (const [certificate, key, problem] of PAIRS) {
        await step(`${problem ? "refuses" : "accepts"} ${certificate} with ${key}`, async () => {
          const [certFile, keyFile] = [`${cwd}/${certificate}`, `${cwd}/${key}`];
          assertOutcome(await requestProblem(`http://${address}`, { certFile, keyFile }), problem);
          const port = readStatusPortCredentials({ tls: { certificate: certFile, key: keyFile } });
          assertOutcome(port.ok ? null : port.problem, problem);
          await assertHostCheck(cwd, `cert_file = "${certFile}"\nkey_file = "${keyFile}"`, problem);
        });
      }
      for (const [file, problem] of CA_FILES) {
        await step(`${problem ? "refuses" : "accepts"} ${file} as ca_file`, async () => {
          const caFile = `${cwd}/${file}`;
          assertOutcome(await requestProblem(`http://${address}`, { caFile }), problem);
          await assertHostCheck(cwd, `ca_file = "${caFile}"`, problem);
          if (problem === null) return;
          const check = { http: `https://${address}/`, caFile, timeout: 30_000 };
          const { verdict, cause } = await runHealthCheckOnce(check);
          assertEquals([verdict, cause], ["unknown", "setup"], "the service is not to blame");
        });
      }
    } finally {
      await Deno.remove(cwd, { recursive: true });
    }
  },
});
