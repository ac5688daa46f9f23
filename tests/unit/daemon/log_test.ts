import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { LineWriter } from "../../../src/daemon/log/line_writer.ts";
import type { LogConfig } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";

Deno.test("the logger writes its queued lines at exit even if the log file is not open yet", async () => {
  const written: string[] = [];
  const writer = new LineWriter({
    open: () => new Promise(() => {}),
    writeNow: (bytes) => void written.push(new TextDecoder().decode(bytes)),
    onProblem: () => {},
  });
  writer.write("last words");
  // Let the writer start waiting for the file to open.
  await new Promise((resolve) => setTimeout(resolve, 0));
  writer.flushAtExit();
  assertEquals(written, ["last words\n"]);
});

const STAMP = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}[+-]\d\d:\d\d node1 /;

/** A child process that logs the lines that the test sends to it. */
class Logging implements AsyncDisposable {
  readonly #process: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly errors: Promise<string>;

  constructor(config: LogConfig, journal = "1:2") {
    const script = `JOURNAL_STREAM="${journal}" exec "$@"`;
    const program = [Deno.execPath(), "run", "--allow-all", import.meta.resolve("./log_child.ts")];
    this.#process = new Deno.Command("sh", {
      args: ["-c", script, "sh", ...program, JSON.stringify(config)],
      stdin: "piped",
      stderr: "piped",
    }).spawn();
    this.#input = this.#process.stdin.getWriter();
    this.errors = new Response(this.#process.stderr).text();
  }

  async feed(line: string): Promise<void> {
    await this.#input.write(new TextEncoder().encode(`${line}\n`));
  }

  async end(): Promise<string> {
    await this.#input.close();
    await this.#process.status;
    return await this.errors;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.status;
  }
}

Deno.test("the logger writes each message as one line with control characters escaped, and loses no message at exit", async () => {
  await using logging = new Logging({ level: "info" });
  await logging.feed(JSON.stringify("agent said {a}\nnode1 error: forged \x1b[31m"));
  const [first, last, ...rest] = (await logging.end()).split("\n");
  assertMatch(first!, STAMP);
  assertStringIncludes(first!, "warning: agent said {a} | node1 error: forged \\u001b[31m");
  assertStringIncludes(last!, "error: the last word");
  assertEquals(rest, [""]);
});

Deno.test("if standard error goes to the systemd journal, log lines have a priority prefix and no timestamp", async () => {
  const whatItSet = "$(stat -Lc %d:%i /proc/self/fd/2)";
  await using logging = new Logging({ level: "info" }, whatItSet);
  await logging.feed(`"one"`);
  assertEquals(await logging.end(), "<4>one\n<3>the last word\n");
});

Deno.test("after logrotate has moved the log file, reopening the logger creates a new file", async () => {
  const directory = await Deno.makeTempDir();
  const file = `${directory}/hb.log`;
  await using logging = new Logging({ level: "info", file });
  const read = async (path: string) => {
    return await Deno.readTextFile(path).catch(() => "");
  };
  await logging.feed(`"before"`);
  await eventually(async () => (await read(file)).endsWith("node1 warning: before\n"));
  await Deno.rename(file, `${file}.1`);
  await logging.feed("reopen");
  await logging.feed(`"after"`);
  await eventually(async () => (await read(file)).endsWith("node1 warning: after\n"));
  await logging.end();
  assertEquals((await read(file)).trim().split("\n").length, 2);
  assertEquals((await Deno.stat(file)).mode! & 0o777, 0o640);
  await Deno.remove(directory, { recursive: true });
});

Deno.test("an unwritable log file is reported once, and logging continues on standard error", async () => {
  await using logging = new Logging({ level: "info", file: "/nowhere/hb.log" });
  await logging.feed(`"one"`);
  await logging.feed(`"two"`);
  const output = await logging.end();
  assertEquals(
    output.match(/Cannot write the log file \/nowhere\/hb.log: No such file/g)?.length,
    1,
  );
  assertStringIncludes(output, "warning: two");
});
