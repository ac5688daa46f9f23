/** Tests which certificates `hb deploy` leaves to their hosts. openssl issues them. */
import { assertEquals } from "@std/assert";
import { Host, share, STOCK_CERTIFICATE, STOCK_KEY } from "./deploy_hosts.ts";

type Files = Readonly<Record<string, string>>;

/** Issues certificates in a temporary directory, as the files `certificate` and `key` of a host. */
function authority(certificate: string, key: string) {
  const root = Deno.makeTempDirSync();
  const issue = async (name: string, subject: string, ...more: string[]): Promise<Files> => {
    const type = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split(" ");
    const args = [
      "req",
      "-x509",
      ...type,
      "-subj",
      subject,
      "-keyout",
      `${name}.key`,
      "-out",
      name,
    ];
    await new Deno.Command("openssl", { args: [...args, ...more], cwd: root }).output();
    const read = (file: string): string => Deno.readTextFileSync(`${root}/${file}`);
    return { [certificate]: read(name), [key]: read(`${name}.key`) };
  };
  return { issue, [Symbol.dispose]: () => Deno.removeSync(root, { recursive: true }) };
}

const signedBy = (name: string): string[] => ["-CA", name, "-CAkey", `${name}.key`];

Deno.test("a generated certificate replaces no other unasked, and a real one replaces it", async () => {
  using ca = authority(STOCK_CERTIFICATE, STOCK_KEY);
  const selfSigned = await ca.issue("ca", "/CN=n1");
  await ca.issue("sscg", "/O=Unspecified/CN=ca");
  const generated = await ca.issue("n2", "/CN=n2", ...signedBy("sscg"));
  const real = await ca.issue("real", "/CN=www", ...signedBy("ca"));
  const other = await ca.issue("other", "/CN=n2", ...signedBy("ca"));
  for (
    const [ours, theirs, flag, kept] of [
      [selfSigned, generated, undefined, "perHost"],
      [generated, real, undefined, "issued"],
      [real, generated, undefined, undefined],
      [real, other, undefined, "perHost"],
      [generated, selfSigned, "force", undefined],
    ] as const
  ) {
    const [n1, n2] = [new Host(1, ours), new Host(2, theirs)];
    for (const _ of [1, 2]) assertEquals(n1.deploy([n2], flag), kept ? [kept, kept] : []);
    assertEquals(n2.files, kept ? theirs : ours);
    if (kept === "perHost") assertEquals(n2.isBehind(n1), false);
  }
});

Deno.test("certificates outside compare belong to their hosts only if they share no name", async () => {
  using ca = authority("../cert", "../key");
  const named = (subject: string, names: string): Promise<Files> =>
    ca.issue("one", subject, ...names ? ["-addext", `subjectAltName=${names}`] : []);
  const many = Array.from({ length: 40 }, (_, at) => `DNS:site${at}.example`).join();
  const ours = await named("/CN=n1.example", `critical,${many},DNS:www.a.example,IP:192.0.2.1`);
  for (
    const [subject, names, kept] of [
      ["/CN=n2.example", "DNS:n2.example,IP:192.0.2.2", "perHost"],
      ["/CN=n2.example", "DNS:*.b.example", "perHost"],
      ["/CN=N1.example", "", "unlisted"],
      ["/CN=n2.example", "DNS:www.a.example", "unlisted"],
      ["/O=site", "DNS:*.a.example", "unlisted"],
      ["/CN=n2.example", "IP:192.0.2.1", "unlisted"],
      ["/O=nameless", "", "unlisted"],
    ] as const
  ) {
    const theirs = await named(subject, names);
    const [n1, n2] = [new Host(1, ours), new Host(2, theirs)];
    assertEquals([n1.deploy([n2]), n2.files], [[kept, kept], theirs], `${subject} ${names}`);
    if (kept === "perHost") assertEquals(n2.deploy([n1]), [kept, kept]);
  }
});

Deno.test("a self-signed placeholder beside an issued certificate fails the deployment", async () => {
  using ca = authority("../cert", "../key");
  const n2 = new Host(2, await ca.issue("ca", "/CN=localhost"));
  const n1 = new Host(1, await ca.issue("real", "/CN=www", ...signedBy("ca")));
  assertEquals(n1.deploy([n2]), ["unlisted", "unlisted"]);
});

Deno.test("a certificate for new names replaces one that is in compare, was equal or was deployed", async () => {
  for (
    const [place, step] of [["", "none"], ["../", "share"], ["../", "force"], ["../", "missed"]]
  ) {
    using ca = authority(`${place}cert`, `${place}key`);
    const [old, next] = [await ca.issue("old", "/CN=old"), await ca.issue("new", "/CN=new")];
    const [n1, n2] = [new Host(1, old), new Host(2, old)];
    if (step === "share") share([n1, n2]);
    else if (step !== "none") n1.deploy([n2], "force");
    n1.write(next);
    if (step === "missed") n1.deploy([]);
    assertEquals([n1.deploy([n2]), n2.files], [[], next], step);
  }
});

Deno.test("the hosts' own certificates stay theirs after each node has deployed alone", async () => {
  using ca = authority("../cert", "../key");
  const n1 = new Host(1, await ca.issue("n1", "/CN=n1"));
  const n2 = new Host(2, await ca.issue("n2", "/CN=n2"));
  for (const host of [n1, n2]) host.deploy([]);
  assertEquals([n1.deploy([n2]), n2.deploy([n1])].flat(), Array(4).fill("perHost"));
});
