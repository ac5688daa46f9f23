import { assertEquals, assertMatch } from "@std/assert";
import { describeExposure, Outcome } from "../../../src/cli/deploy/exposure.ts";
import type { Entry } from "../../../src/cli/deploy/file_tree.ts";
import { type Acl, readPermissions } from "../../../src/cli/deploy/permissions.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { grant } from "./acl.ts";

const PATHS = { top: "/d", directory: "/d/e", file: "/d/e/f" } as const;
type Name = keyof typeof PATHS;

/** Each entry is `MODE OWNER`, then the ACL as `PRINCIPAL=RIGHTS`, or `default:…` if inherited. */
type Files = Partial<Record<Name, string | null>>;

const MEMBERS = new Map(Object.entries({
  "group:root": ["user:root"],
  "group:www": ["user:www"],
  "group:ssl-cert": ["user:postgres"],
  "group:empty": [],
}));
const CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";

interface Case {
  readonly source: Files;
  readonly peer: Files;
  /** The entries that the deployment copies. */
  readonly copied?: readonly Name[];
  readonly text?: string;
}

function parse(files: Files, text: string) {
  const all = { top: "755 root:root", directory: "755 root:root", ...files };
  return Object.entries(all).flatMap(([name, description]) => {
    if (description === null) return [];
    const [mode = "", owner = "", ...words] = description.split(" ");
    const aclOf = (isDefault: boolean): Acl =>
      new Map(
        words.filter((word) => word.startsWith("default:") === isDefault)
          .map((word) => [word.slice(isDefault ? 8 : 0, -2), Number(word.at(-1))]),
      );
    const entry: Entry = {
      ...{ path: PATHS[name as Name], mode: parseInt(mode, 8), owner },
      ...name === "file" ? { type: "f", content: btoa(text) } : { type: "d", content: "" },
      ...{ size: 0, modified: 0, label: "", isExcluded: false },
    };
    return [{ entry, acls: { access: aclOf(false), inherited: aclOf(true) } }];
  });
}

function exposureOf({ source, peer, copied = ["file"], text = "secret" }: Case): string {
  const outcome = (name: string, files: Files, wanted: readonly Entry[], of?: Outcome): Outcome => {
    const parsed = parse(files, text);
    const present = new Map(parsed.map(({ entry }) => [entry.path, entry]));
    const changes = wanted.map((one) => ({
      ...{ path: one.path, wanted: one },
      old: present.get(one.path) ?? null,
    }));
    return new Outcome(
      { node: { name: asNodeName(name), present }, changes },
      {
        acls: new Map(parsed.map(({ entry, acls }) => [entry.path, acls])),
        names: new Map(
          name === "n2" ? [["user:1005", "user:eve"], ["group:1005", "group:www"]] : [],
        ),
        members: MEMBERS,
      },
      of,
    );
  };
  const wanted = parse(source, text).map(({ entry }) => entry)
    .filter(({ path }) => copied.some((name) => PATHS[name] === path));
  const ours = outcome("n1", source, []);
  return describeExposure(ours, outcome("n2", peer, wanted, ours)).join("\n");
}

const OPEN = "644 root:root";
const SHARED = "660 root:www group:=4 user:release=6";
const INHERITED = "755 root:root default:group:=4 default:user:release=6";
const CLOSED = { directory: "700 root:root", file: OPEN };

const REFUSED: readonly (readonly [string, Case, RegExp])[] = [
  [
    "a more open parent",
    { source: CLOSED, peer: {} },
    /^Wider access on n2: every user could read \/d\/e\/f, .* Run on n2: chmod 700 \/d\/e$/,
  ],
  [
    "a parent that a group can enter",
    { source: CLOSED, peer: { directory: "710 root:ssl-cert" } },
    /user postgres could read .*: chown root:root \/d\/e; chmod 700 \/d\/e$/,
  ],
  [
    "a parent that a group with unknown members can enter",
    { source: CLOSED, peer: { directory: "710 root:ldap" } },
    /members of group ldap could read/,
  ],
  [
    "a parent that every user can change",
    { source: { file: "600 root:root" }, peer: { directory: "777 root:root" } },
    /every user could replace .*chmod 755 \/d\/e$/,
  ],
  [
    "a certificate with its key",
    { source: CLOSED, peer: {}, text: `${CERTIFICATE}-----BEGIN PRIVATE KEY-----` },
    /every user could read/,
  ],
  [
    "a mask that becomes the group's right",
    { source: { file: SHARED }, peer: {} },
    /user www could write .* run on n1: setfacl -b \/d\/e\/f$/,
  ],
  [
    "a directory's mask that opens an unchanged file",
    {
      source: { directory: "750 root:www group:=0 user:release=5", file: OPEN },
      peer: CLOSED,
      copied: ["directory"],
    },
    /user www could read \/d\/e\/f.* setfacl -b \/d\/e$/,
  ],
  [
    "an ACL that only the peer has",
    { source: { file: "640 root:www" }, peer: { file: "640 root:www group:=4 user:eve=4" } },
    /user eve could read .* run on n2: setfacl -b/,
  ],
  [
    "an ACL that a new directory inherits",
    {
      source: { directory: "750 root:root", file: OPEN },
      peer: { top: "755 root:root default:group:=5 default:user:eve=5", directory: null },
      copied: ["directory", "file"],
    },
    /user eve could read .* run on n2: setfacl -k \/d$/,
  ],
  [
    "a default ACL that admits another user than the original's",
    { source: { file: SHARED }, peer: { directory: `${INHERITED} default:user:eve=4` } },
    /user eve could read .* run on n2: setfacl -k \/d\/e$/,
  ],
  [
    "a UID that is an account on the peer",
    { source: { file: "600 1005:1005" }, peer: {} },
    /user 1005 has no name on n1, and is user eve on n2.* chown root:root \/d\/e\/f$/,
  ],
  [
    "a GID that is a group on the peer",
    { source: { file: "640 root:1005" }, peer: {} },
    /user www could read .* chown :root \/d\/e\/f$/,
  ],
];

const ACCEPTED: readonly (readonly [string, Case])[] = [
  ["a less open parent", { source: { file: OPEN }, peer: { directory: "700 root:root" } }],
  ["a key of mode 600", { source: { ...CLOSED, file: "600 root:root" }, peer: {} }],
  ["a certificate", { source: CLOSED, peer: {}, text: CERTIFICATE.repeat(2) }],
  ["a parent that is copied too", { source: CLOSED, peer: {}, copied: ["directory", "file"] }],
  ["protection by another parent", { source: CLOSED, peer: { top: "700 root:root" } }],
  ["a group without members", { source: CLOSED, peer: { directory: "710 root:empty" } }],
  ["a sticky parent", { source: { file: OPEN }, peer: { directory: "1777 root:root" } }],
  [
    "an owner who enters by a group",
    { source: { directory: "750 root:www", file: "600 www:www" }, peer: {} },
  ],
  ["an inherited ACL", { source: { file: SHARED }, peer: { directory: INHERITED } }],
  ["an original without an ACL", {
    source: { file: "640 root:root" },
    peer: { directory: INHERITED },
  }],
  ["equal ACLs", { source: { file: SHARED }, peer: { file: SHARED } }],
  ["a mask for root's group", { source: { file: "640 root:root group:=0 user:a=4" }, peer: {} }],
  [
    "a container's owner",
    { source: { directory: "750 root:9000", file: "600 9000:9000" }, peer: {} },
  ],
  ["a GID that gains nothing", { source: { file: "644 root:1005" }, peer: {} }],
];

for (const [name, one, expected] of REFUSED) {
  Deno.test(`hb deploy refuses ${name}`, () => assertMatch(exposureOf(one), expected));
}
for (const [name, one] of ACCEPTED) {
  Deno.test(`hb deploy accepts ${name}`, () => assertEquals(exposureOf(one), ""));
}

async function sh(script: string, PATH: string) {
  const { code, stdout, stderr } = await new Deno.Command("/bin/sh", {
    args: ["-ec", script],
    env: { PATH, LC_ALL: "C" },
  }).output();
  const decoder = new TextDecoder();
  return { status: code, stdout: decoder.decode(stdout), stderr: decoder.decode(stderr) };
}

Deno.test("hb deploy reads ACLs with getfacl or tar, and needs neither without an ACL", async () => {
  const root = await Deno.makeTempDir();
  const [plain, shared, bin] = [`${root}/plain`, `${root}/it's,\na file`, `${root}/bin`];
  const install = async (tools: string): Promise<boolean> =>
    (await sh(
      `rm -f ${bin}/getfacl ${bin}/tar
      for tool in ${tools}; do path=$(command -v $tool); ln -s $path ${bin}; done`,
      Deno.env.get("PATH") ?? "",
    )).status === 0;
  const host = new RootShellHost(asNodeName("n1"), {
    run: async (script, input) => {
      await Deno.writeTextFile(`${root}/input`, String(input));
      return await sh(`input_bytes=${String(input).length}; ${script} <${root}/input`, bin);
    },
    close: () => Promise.resolve(),
  });
  try {
    for (const path of [plain, shared]) await Deno.writeTextFile(path, "");
    await Deno.mkdir(bin);
    grant(shared, "access");
    grant(root, "default");
    await install("sh setsid cat xargs ls getent sed tr");
    const found = await readPermissions(host, [plain], ["user:0", "user:54321", "group:0"]);
    assertEquals([...found.names], [["user:0", "user:root"], ["group:0", "group:root"]]);
    assertEquals(
      [found.acls.size, found.members.get("group:root")?.includes("user:halt")],
      [0, false],
    );
    assertMatch(
      String(await readPermissions(host, [shared], []).catch(String)),
      /Install the package acl/,
    );

    const [acl, none] = [new Map([["user:54321", 6], ["group:", 4]]), new Map()];
    const expected = new Map([
      [root, { access: none, inherited: acl }],
      [shared, { access: acl, inherited: none }],
    ]);
    for (const tool of ["tar", "getfacl"]) {
      if (!await install(tool) && tool === "getfacl") continue;
      assertEquals((await readPermissions(host, [root, plain, shared], [])).acls, expected, tool);
    }
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
