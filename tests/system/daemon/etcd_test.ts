/**
 * Tests `EtcdArbiterVoteClient`, the arbiter's etcd client, against a real etcd from the package
 * etcd-server.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { ArbiterRequest, ArbiterResponse } from "../../../src/engine/arbiter/mod.ts";
import {
  ArbiterRequestDispatcher,
  EtcdArbiterVoteClient,
} from "../../../src/daemon/arbiter/etcd.ts";
import { ArbiterWriteChecker } from "../../../src/daemon/arbiter/write_check.ts";
import { type ArbiterConfig, asNodeName } from "../../../src/model/mod.ts";
import { arbiterConfig, EtcdMembers, type EtcdTlsFiles, HAS_ETCD } from "./etcd_members.ts";
import { eventually } from "../../support/eventually.ts";

const n1 = asNodeName("n1");
const n2 = asNodeName("n2");
/** The shortest lease that etcd grants. */
const SHORT_LEASE = 2000;
const READ: ArbiterRequest = { id: 1, kind: "read" };

const acquire = (by = n1, after = "0", keep = 600_000): ArbiterRequest => ({
  id: 2,
  kind: "acquire",
  by,
  keep,
  ttl: 4000,
  after,
});

/**
 * Starts an etcd cluster and a client that is connected to it, runs `act`, and then shuts both
 * down.
 */
async function withStore(
  act: (store: EtcdArbiterVoteClient, etcd: EtcdMembers) => Promise<void>,
  { count = 1, config = {} }: { count?: number; config?: Partial<ArbiterConfig> } = {},
): Promise<void> {
  await using etcd = await EtcdMembers.start(count);
  const store = new EtcdArbiterVoteClient(arbiterConfig(etcd.endpoints, config));
  try {
    await act(store, etcd);
  } finally {
    await store.close();
  }
}

/** Repeats the request until it succeeds, because restarted members need time to recover. */
async function retryUntilSuccess(
  store: EtcdArbiterVoteClient,
  request: ArbiterRequest,
): Promise<ArbiterResponse> {
  let answer: ArbiterResponse = { kind: "failed", why: "" };
  await eventually(
    async () => {
      answer = await store.ask(request);
      return answer.kind !== "failed";
    },
    "etcd answers the request",
    () => JSON.stringify(answer),
  );
  return answer;
}

/** Acquires the vote for a test whose own client has too short a timeout to do so reliably. */
async function acquireWithLongTimeout(etcd: EtcdMembers, keep?: number) {
  const client = new EtcdArbiterVoteClient(arbiterConfig(etcd.endpoints));
  return assertHeld(await client.ask(acquire(n1, "0", keep)).finally(() => client.close()));
}

function assertHeld(
  answer: ArbiterResponse,
): { readonly lease: string; readonly revision: string } {
  assert(answer.kind === "held", JSON.stringify(answer));
  return answer;
}

function failureReason(answer: ArbiterResponse): string {
  assert(answer.kind === "failed", JSON.stringify(answer));
  return answer.why;
}

const ENABLE_AUTH = ["user add root:rootword", "user grant-role root root", "auth enable"];

async function administer(etcd: EtcdMembers, ...commands: readonly string[]): Promise<string> {
  let output = "";
  for (const command of commands) {
    output = await etcd.ctl(command.split(" "));
  }
  return output;
}

const etcdTest = (name: string, fn: () => Promise<void>): void =>
  Deno.test({ name, ignore: !HAS_ETCD, fn });

etcdTest(
  "the arbiter's vote can be acquired, renewed, released and acquired by another node",
  () =>
    withStore(async (store, etcd) => {
      assertEquals(await store.ask(READ), {
        kind: "found",
        record: { kind: "none", last: null, revision: "0" },
      });
      const first = assertHeld(await store.ask(acquire()));
      assertEquals(await etcd.ctl(["get", "/hb/test", "--print-value-only"]), "n1\n");
      const found = await store.ask(acquire(n2));
      assertEquals(found, { kind: "found", record: { kind: "held", by: "n1", ...pick(first) } });
      assertEquals(await store.ask({ id: 3, kind: "renew", ...pick(first) }), {
        kind: "held",
        ...pick(first),
      });
      const released = await store.ask({ id: 4, kind: "release", ...pick(first) });
      assert(released.kind === "found" && released.record.kind === "free");
      assertEquals(await store.ask({ id: 5, kind: "renew", ...pick(first) }), released);
      assertEquals(await store.ask({ id: 6, kind: "release", ...pick(first) }), released);
      const second = assertHeld(await store.ask(acquire(n2, released.record.revision)));
      assert(second.revision !== first.revision);
    }),
);

etcdTest(
  "the arbiter's vote expires only after its etcd lease is no longer renewed, and etcd then still records the last owner",
  () =>
    withStore(async (store) => {
      const held = assertHeld(await store.ask(acquire(n1, "0", SHORT_LEASE)));
      const end = performance.now() + 3500;
      await eventually(async () => {
        const { lease, revision } = held;
        assertHeld(await store.ask({ id: 3, kind: "renew", lease, revision }));
        return performance.now() > end;
      }, "3.5 s of renewals");
      await eventually(async () => {
        const answer = await store.ask(READ);
        assert(answer.kind === "found");
        if (answer.record.kind === "held") return false;
        const { revision } = held;
        assertEquals(answer.record, { kind: "none", last: { by: "n1", ttl: 4000 }, revision });
        return true;
      }, "the lease's end");
    }),
);

etcdTest(
  "EtcdArbiterVoteClient reports etcd keys that were written or deleted manually",
  () =>
    withStore(async (store, etcd) => {
      const { revision } = assertHeld(await store.ask(acquire()));
      await etcd.ctl(["put", "/hb/test", "someone"]);
      assertEquals(await store.ask(READ), {
        kind: "found",
        record: { kind: "held", by: "someone", lease: "0", revision },
      });
      await etcd.ctl(["put", "/hb/test/turn", "7"]);
      await etcd.ctl(["del", "/hb/test"]);
      assertMatch(
        failureReason(await store.ask(READ)),
        /\/turn contains 7, which hb did not write/,
      );
      await etcd.ctl(["del", "/hb/test/turn"]);
      assertEquals(await store.ask(READ), {
        kind: "found",
        record: { kind: "none", last: null, revision: "0" },
      });
    }),
);

etcdTest(
  "requests fail while etcd is paused or killed, and succeed after it recovers",
  () =>
    withStore(async (store, etcd) => {
      const held = await acquireWithLongTimeout(etcd);
      await etcd.pause(0);
      assertMatch(
        failureReason(await store.ask(READ)),
        /^http:\/\/127.0.0.1:\d+: no response within 300ms$/,
      );
      etcd.resume(0);
      await retryUntilSuccess(store, READ);
      await etcd.kill(0);
      assertMatch(failureReason(await store.ask(READ)), /^http:\/\/127.0.0.1:\d+: .*refused/);
      etcd.revive(0);
      const { lease, revision } = held;
      const record = await retryUntilSuccess(store, READ);
      assert(record.kind === "found" && record.record.revision === revision);
      assertHeld(await retryUntilSuccess(store, { id: 3, kind: "renew", lease, revision }));
    }, { config: { timeout: 300 } }),
);

etcdTest(
  "EtcdArbiterVoteClient keeps working if one of three etcd members is paused or killed, but not if two are killed",
  () =>
    withStore(async (store, etcd) => {
      const { lease, revision } = await acquireWithLongTimeout(etcd);
      const first = await etcd.leader();
      await etcd.pause(first);
      assertHeld(await retryUntilSuccess(store, { id: 3, kind: "renew", lease, revision }));
      const answers = [];
      for (let nth = 0; nth < 5; nth++) answers.push(await store.ask(READ));
      assert(answers.every(({ kind }) => kind === "found"), JSON.stringify(answers));
      etcd.resume(first);
      const second = await etcd.leader();
      await etcd.kill(second);
      await retryUntilSuccess(store, READ);
      await etcd.kill((second + 1) % 3);
      assertEquals((await store.ask(READ)).kind, "failed");
      etcd.revive(second);
      await retryUntilSuccess(store, READ);
    }, { count: 3, config: { timeout: 1000 } }),
);

/** Checks that a vote survives `fault`, which comes directly after acquiring it. */
async function assertShortLeaseSurvives(
  etcd: EtcdMembers,
  store: EtcdArbiterVoteClient,
  fault: () => Promise<void>,
): Promise<void> {
  const held = pick(await acquireWithLongTimeout(etcd, SHORT_LEASE));
  const end = performance.now() + SHORT_LEASE;
  await fault();
  await eventually(async () => {
    const isPastEnd = performance.now() > end;
    const answer = await retryUntilSuccess(store, { id: 3, kind: "renew", ...held });
    assertEquals(answer, { kind: "held", ...held });
    return isPastEnd;
  }, "a renewal after the lease's original end");
  await eventually(async () => {
    const answer = await store.ask(READ);
    return answer.kind === "found" && answer.record.kind === "none";
  }, "the lease expires without renewals");
}

etcdTest(
  "a short lease survives a change of the etcd leader",
  () =>
    withStore(async (store, etcd) => {
      const leader = await etcd.leader();
      await assertShortLeaseSurvives(etcd, store, () => etcd.pause(leader));
    }, { count: 3, config: { timeout: 1000 } }),
);

etcdTest(
  "a short lease survives a restart of etcd",
  () =>
    withStore((store, etcd) =>
      assertShortLeaseSurvives(etcd, store, async () => {
        await etcd.kill(0);
        etcd.revive(0);
      }), { config: { timeout: 1000 } }),
);

etcdTest(
  "the arbiter's vote cannot be renewed through a partitioned etcd leader, although that leader answers lease keepalives",
  () =>
    withStore(async (store, etcd) => {
      const { lease, revision } = assertHeld(await store.ask(acquire()));
      const leader = await etcd.leader();
      const cutOff = new EtcdArbiterVoteClient(
        arbiterConfig([etcd.endpoints[leader]!], { timeout: 300 }),
      );
      const others = [0, 1, 2].filter((index) => index !== leader);
      await Promise.all(others.map((index) => etcd.pause(index)));
      // The other etcd members are paused. The remaining member still considers itself the leader
      // for one election timeout (1 s).
      for (let nth = 0; nth < 5; nth++) {
        const answer = await cutOff.ask({ id: 3, kind: "renew", lease, revision });
        assertMatch(failureReason(answer), /no response within/);
      }
      await cutOff.close();
    }, { count: 3 }),
);

etcdTest(
  "EtcdArbiterVoteClient authenticates with a password, and gets a new token after etcd restarts",
  async () => {
    const directory = await Deno.makeTempDir();
    await Deno.writeTextFile(`${directory}/password`, "sécret\n");
    await Deno.writeTextFile(`${directory}/wrong`, "guess\n");
    const user = { username: "hb", passwordFile: `${directory}/password` };
    try {
      await withStore(async (store, etcd) => {
        for (
          const command of [
            "user add root:rootword",
            "user grant-role root root",
            "user add hb:sécret",
            "role add hb",
            "role grant-permission --prefix hb readwrite /hb/test",
            "user grant-role hb hb",
            "auth enable",
          ]
        ) await etcd.ctl(command.split(" "));
        const anonymous = new EtcdArbiterVoteClient(arbiterConfig(etcd.endpoints));
        assertMatch(failureReason(await anonymous.ask(READ)), /user name is empty/);
        await anonymous.close();
        const guessing = { ...user, passwordFile: `${directory}/wrong` };
        const mistaken = new EtcdArbiterVoteClient(arbiterConfig(etcd.endpoints, guessing));
        assertMatch(failureReason(await mistaken.ask(READ)), /authentication failed/);
        await mistaken.close();
        const elsewhere = new EtcdArbiterVoteClient(
          arbiterConfig(etcd.endpoints, { ...user, key: "/other" }),
        );
        assertMatch(failureReason(await elsewhere.ask(READ)), /permission denied/);
        await elsewhere.close();
        const { lease, revision } = assertHeld(await store.ask(acquire()));
        await etcd.kill(0);
        etcd.revive(0);
        assertHeld(await retryUntilSuccess(store, { id: 3, kind: "renew", lease, revision }));
      }, { config: user });
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);

etcdTest(
  "EtcdArbiterVoteClient connects with mutual TLS, and reports certificate problems",
  async () => {
    const directory = await Deno.makeTempDir();
    try {
      const server = await makeCertificates(directory);
      await using etcd = await EtcdMembers.start(1, server);
      const own = { certFile: `${directory}/client.crt`, keyFile: `${directory}/client.key` };
      const ask = async (config: Partial<ArbiterConfig>) => {
        const store = new EtcdArbiterVoteClient(arbiterConfig(etcd.endpoints, config));
        const answer = await store.ask(acquire());
        await store.close();
        return answer;
      };
      assertMatch(failureReason(await ask(own)), /certificate/);
      assertEquals((await ask({ caFile: server.ca })).kind, "failed");
      const missing = await ask({ caFile: `${directory}/none.crt` });
      assertMatch(failureReason(missing), /none\.crt: there is no such file/);
      assertHeld(await ask({ caFile: server.ca, ...own }));
      const patient = arbiterConfig(etcd.endpoints, own);
      const bySystem = new EtcdArbiterVoteClient(patient, [`${directory}/none.crt`, server.ca]);
      assertEquals((await bySystem.ask(READ)).kind, "found");
      await administer(etcd, ...ENABLE_AUTH);
      assertMatch(failureReason(await bySystem.ask(READ)), /CommonName .*certificate without a CN/);
      await bySystem.close();
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);

etcdTest(
  "the arbiter's client connects once its files are repaired, and then outlasts a half-finished renewal",
  async () => {
    const directory = await Deno.makeTempDir();
    try {
      const server = await makeCertificates(directory);
      await using etcd = await EtcdMembers.start(1, server);
      const install = (from: string, to: string) =>
        Deno.copyFile(`${directory}/${from}`, `${directory}/${to}`);
      const config = arbiterConfig(etcd.endpoints, {
        caFile: `${directory}/own-ca.crt`,
        certFile: `${directory}/client.crt`,
        keyFile: `${directory}/own.key`,
      });
      let answer = Promise.withResolvers<ArbiterResponse>();
      const arbiter = new ArbiterRequestDispatcher(config, (_, given) => answer.resolve(given));
      const read = () => {
        answer = Promise.withResolvers();
        arbiter.ask(READ);
        return answer.promise;
      };
      await Deno.writeTextFile(`${directory}/own-ca.crt`, "");
      await install("server.key", "own.key");
      assertMatch(failureReason(await read()), /own\.key: the key does not match/);
      await install("client.key", "own.key");
      assertMatch(failureReason(await read()), /UnknownIssuer/);
      await install("ca.crt", "own-ca.crt");
      assertEquals((await read()).kind, "found");
      await install("server.key", "own.key");
      arbiter.configure(config);
      assertEquals((await read()).kind, "found");
      // Usable files are loaded again, as this wrong CA shows.
      await install("client.key", "own.key");
      await install("client.crt", "own-ca.crt");
      arbiter.configure(config);
      assertMatch(failureReason(await read()), /UnknownIssuer/);
      await arbiter.close();
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);

etcdTest(
  "checking write permission, or failing to acquire the arbiter's vote, creates no revision or lease in etcd",
  () =>
    withStore(async (store, etcd) => {
      const request = acquire();
      assertHeld(await store.ask(request));
      const content = async (): Promise<readonly string[]> => [
        await administer(etcd, "get --prefix / --write-out=json"),
        await administer(etcd, "lease list"),
      ];
      const before = await content();
      assertMatch(before.join(), /"revision":\d+.*found 1 leases/s);
      assertEquals((await store.ask(request)).kind, "found");
      assertEquals(await content(), before);
      assertEquals(await store.checkWrite(), { problem: null });
      assertEquals(await content(), before);
    }),
);

etcdTest(
  "if etcd exceeds its storage quota, hb reports the arbiter as not writable until the etcd alarm is cleared",
  async () => {
    await using etcd = await EtcdMembers.start(1, null, ["--quota-backend-bytes=120000"]);
    const lines: string[] = [];
    const checker = new ArbiterWriteChecker((level, text) => lines.push(`${level}: ${text}`), 50);
    try {
      checker.configure(arbiterConfig(etcd.endpoints));
      await eventually(() => checker.result?.problem === null, "the first check");
      await administer(etcd, `put /large ${"x".repeat(125_000)}`);
      await eventually(() => lines.length === 1, "the warning");
      assertMatch(lines.join(), /^warning: Arbiter not writable: .*database space exceeded/);
      await administer(etcd, "alarm disarm");
      await eventually(() => checker.result?.problem === null, "the recovery");
      await etcd.kill(0);
      await eventually(() => checker.result === null, "an unknown result");
      assertEquals(lines.slice(1), ["info: Arbiter writable again"]);
    } finally {
      await checker.close();
    }
  },
);

etcdTest(
  "the arbiter's permission check passes only if the etcd user can write both etcd keys: the vote and its /turn key",
  async () => {
    await using etcd = await EtcdMembers.start(1, null, ["--bcrypt-cost=4"]);
    const passwordFile = await Deno.makeTempFile();
    await Deno.writeTextFile(passwordFile, "secret");
    await administer(
      etcd,
      "user add hb:secret",
      "role add hb",
      "role grant-permission --prefix hb read /",
      ...["/a", "/b/turn", "/c", "/c/turn"].map((key) => `role grant-permission hb write ${key}`),
      "user grant-role hb hb",
      ...ENABLE_AUTH,
    );
    for (const key of ["/a", "/b", "/c"]) {
      const user = { username: "hb", passwordFile };
      const store = new EtcdArbiterVoteClient(
        arbiterConfig(etcd.endpoints, { ...user, key }),
      );
      const problem = key === "/c" ? null : `${etcd.endpoints[0]}: etcdserver: permission denied`;
      assertEquals(await store.checkWrite(), { problem });
      if (problem !== null) assertEquals(failureReason(await store.ask(acquire())), problem);
      await store.close();
    }
    assertEquals(await administer(etcd, "--user=root:rootword lease list"), "found 0 leases\n");
    await Deno.remove(passwordFile);
  },
);

etcdTest(
  "EtcdArbiterVoteClient's error message names the cause if etcd's gRPC gateway is disabled",
  async () => {
    await using etcd = await EtcdMembers.start(1, null, ["--enable-grpc-gateway=false"]);
    const store = new EtcdArbiterVoteClient(arbiterConfig(etcd.endpoints));
    assertMatch(failureReason(await store.ask(READ)), /404 page not found.*enable-grpc-gateway/);
    await store.close();
  },
);

Deno.test("EtcdArbiterVoteClient rejects invalid, endless and redirected responses", async () => {
  let reply = (): Response => new Response("<html>It works!</html>");
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => reply());
  const store = new EtcdArbiterVoteClient(arbiterConfig([`http://127.0.0.1:${server.addr.port}`]));
  const why = async () => failureReason(await store.ask(READ));
  assertMatch(await why(), /invalid etcd response \(HTTP status 200\)/);
  for (const body of ["null", "{}", '{"responses":[{}]}', '{"responses":[null,null]}']) {
    reply = () => new Response(body);
    assertMatch(await why(), /invalid etcd response/);
  }
  const endless = () =>
    new ReadableStream({ pull: (to) => to.enqueue(new Uint8Array(8192).fill(0x20)) });
  reply = () => new Response(endless());
  assertMatch(await why(), /body is too large/);
  reply = () => new Response('{"error":"etcdserver: no leader","code":14}', { status: 503 });
  assertMatch(await why(), /: etcdserver: no leader$/);
  reply = () => Response.redirect("http://127.0.0.1:1/");
  assertMatch(await why(), /redirect/);
  await store.close();
  await server.shutdown();
});

const pick = ({ lease, revision }: { readonly lease: string; readonly revision: string }) => ({
  lease,
  revision,
});

/** Creates a CA, a server certificate for 127.0.0.1 and a client certificate. */
async function makeCertificates(directory: string): Promise<EtcdTlsFiles> {
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  await openssl(
    directory,
    `req -x509 ${key} -keyout ca.key -out ca.crt -days 2 -subj /CN=authority ` +
      "-addext basicConstraints=critical,CA:TRUE",
  );
  for (
    const [name, extension] of [
      ["server", "subjectAltName=IP:127.0.0.1"],
      ["client", "extendedKeyUsage=clientAuth"],
    ]
  ) {
    await Deno.writeTextFile(`${directory}/${name}.ext`, `${extension}\n`);
    await openssl(
      directory,
      `req -new ${key} -keyout ${name}.key -out ${name}.csr -subj /CN=${name}`,
    );
    await openssl(
      directory,
      `x509 -req -in ${name}.csr -CA ca.crt -CAkey ca.key -CAcreateserial -out ${name}.crt ` +
        `-days 2 -extfile ${name}.ext`,
    );
  }
  return {
    ca: `${directory}/ca.crt`,
    cert: `${directory}/server.crt`,
    key: `${directory}/server.key`,
  };
}

async function openssl(cwd: string, args: string): Promise<void> {
  const command = new Deno.Command("openssl", { args: args.split(" "), cwd, stderr: "piped" });
  const { success, stderr } = await command.output();
  if (!success) throw new Error(`openssl ${args}: ${new TextDecoder().decode(stderr)}`);
}
