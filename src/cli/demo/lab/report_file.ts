/**
 * The JSON lines that a lab process prints, collected in a file in memory.
 *
 * A pipe can only be read asynchronously. A test that was delayed would then judge by old reports, and
 * mistake its own delay for downtime. This file is read up to its end on every access.
 */
export class ReportFile<Report> {
  readonly #path: string = Deno.makeTempFileSync({ dir: "/dev/shm", prefix: "hb-lab-" });
  #file: Deno.FsFile | null = Deno.openSync(this.#path);
  readonly #buffer: Uint8Array = new Uint8Array(65_536);
  readonly #decoder: TextDecoder = new TextDecoder();
  readonly #reports: Report[] = [];
  #partialLine: string = "";

  /** Redirects the output of `argv` to the file, and unlinks the file so that a crash cannot leave it. */
  redirect(argv: readonly string[]): readonly string[] {
    return ["sh", "-c", 'exec >>"$0"; rm -f "$0"; exec "$@"', this.#path, ...argv];
  }

  /** Returns every report that was written before this call. */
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

  /** Call this after the process has exited. The reports remain readable. */
  async close(): Promise<void> {
    this.read();
    this.#decoder.decode();
    this.#file?.close();
    this.#file = null;
    // The path still exists only if the process was killed before it began.
    await Deno.remove(this.#path).catch(() => {});
  }
}
