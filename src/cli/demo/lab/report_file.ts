/**
 * Collects the JSON lines that a child process prints, through a file in /dev/shm.
 *
 * Every access reads the file synchronously to its end, so the caller always sees the latest lines.
 * A pipe could only be read asynchronously. A delayed test would then miss recent lines, and
 * mistake its own delay for downtime.
 */
export class JsonLinesOutputFile<Report> {
  readonly #path: string = Deno.makeTempFileSync({ dir: "/dev/shm", prefix: "hb-lab-" });
  #file: Deno.FsFile | null = Deno.openSync(this.#path);
  readonly #buffer: Uint8Array = new Uint8Array(65_536);
  readonly #decoder: TextDecoder = new TextDecoder();
  readonly #reports: Report[] = [];
  #partialLine: string = "";

  /**
   * Wraps the command `argv` so that its standard output goes to this object's temporary file. The
   * wrapper deletes the file right after opening it, so that a crash cannot leave it behind.
   */
  redirect(argv: readonly string[]): readonly string[] {
    return ["sh", "-c", 'exec >>"$0"; rm -f "$0"; exec "$@"', this.#path, ...argv];
  }

  /** Returns every JSON line that the process has written so far, parsed. */
  read(): readonly Report[] {
    while (true) {
      const count = this.#file?.readSync(this.#buffer) ?? null;
      if (count === null) return this.#reports;
      const text = this.#decoder.decode(this.#buffer.subarray(0, count), { stream: true });
      const lines = (this.#partialLine + text).split("\n");
      this.#partialLine = lines.pop() ?? "";
      for (const line of lines) this.#reports.push(JSON.parse(line));
    }
  }

  /**
   * Reads the remaining lines and closes the file. Call it after the process has exited; `read`
   * still works afterwards.
   */
  async close(): Promise<void> {
    this.read();
    this.#decoder.decode();
    this.#file?.close();
    this.#file = null;
    // The child process normally deletes the file when it starts. Delete it here in case the child
    // was killed first.
    await Deno.remove(this.#path).catch(() => {});
  }
}
