import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { runPreflightCommand } from "../../../src/daemon/checks/readiness/preflight.ts";
import { redactServerOutput } from "../../../src/daemon/checks/readiness/server_output.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { UNKNOWN_INFLUENCE } from "../../../src/model/mod.ts";

const LINE = "set-header X-Api hunter2";

/** `FILE` stands for a file whose second line is `LINE`, in a directory of its own. */
async function withFile(
  [directoryMode, mode]: readonly [number, number],
  play: (file: string) => Promise<string>,
): Promise<string> {
  const directory = await Deno.makeTempDir({ dir: "/tmp" });
  const file = `${directory}/auth.conf`;
  try {
    await Deno.writeTextFile(file, `first\n  ${LINE}\n`);
    await Deno.chmod(file, mode);
    await Deno.chmod(directory, directoryMode);
    return (await play(file)).replaceAll(file, "FILE");
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const redact = (modes: readonly [number, number], output: string): Promise<string> =>
  withFile(modes, (file) => redactServerOutput(output.replaceAll("FILE", file), runHostUtility));

const PUBLIC = [0o755, 0o644] as const;

Deno.test("an error about a private file keeps its place, but not the file's words", async () => {
  for (
    const [output, expected] of [
      ['unknown directive "hunter2" in FILE:2', 'unknown directive "****" in FILE:2'],
      ['invalid value "a\nhunter2" in FILE:2', 'invalid value "****" in FILE:2'],
      ["[FILE:2] : can't use 'it's hunter2'.", "[FILE:2] : can't use '****'."],
      [
        "on line 2 of FILE:\nInvalid command 'hunter2',",
        "on line 2 of FILE:\nInvalid command '****',",
      ],
      [`Bungled FILE line 2: ${LINE}`, "Bungled FILE line 2: ****"],
    ] as const
  ) {
    assertEquals(await redact([0o755, 0o640], output), expected);
    assertEquals(await redact([0o750, 0o644], output), expected);
    assertEquals(await redact(PUBLIC, output), output);
  }
});

Deno.test("an error keeps its paths and punctuation", async () => {
  for (
    const output of [
      'cannot load certificate key "/etc/ssl/a.key": BIO_new_file() failed in FILE:2',
      'unexpected end of file, expecting ";" or "}" in FILE:2',
    ]
  ) assertEquals(await redact([0o700, 0o600], output), output);
});

Deno.test("a public file's quoted lines are redacted as in a diff", async () => {
  assertEquals(await redact(PUBLIC, "FILE:2: 'requirepass a b'"), "FILE:2: 'requirepass ****'");
});

Deno.test("a file that cannot be examined counts as private", async () => {
  const timedOut = () => Promise.resolve({ status: 124, output: "" });
  assertEquals(await redactServerOutput("'a1' in /mnt/a:1", timedOut), "'****' in /mnt/a:1");
});

Deno.test("quoted words appear only if their file is known to be public", async () => {
  for (const place of ["", " in /srv/my file:1", " in /absent:1"]) {
    assertEquals(await redactServerOutput(`"abc"${place}`, runHostUtility), `"****"${place}`);
  }
});

Deno.test("a failed preflight reports the place of a marked line instead of the line", async () => {
  const reason = await withFile([0o755, 0o600], async (file) => {
    const output = `parsing [${file}:2]: unmatched quote:\n  a "hunter2\n    ^\nfound\nfatal`;
    const problem = await runPreflightCommand(
      { class: "ocf", provider: "heartbeat", type: "Dummy" },
      ["sh", "-c", 'echo "$0"; exit 1', output],
      UNKNOWN_INFLUENCE,
      new Set(),
    );
    return problem?.reason ?? "";
  });
  assertMatch(reason, /exit status 1: parsing \[FILE:2\]: unmatched quote:; found; fatal$/);
  assertNotMatch(reason, /hunter2/);
});
