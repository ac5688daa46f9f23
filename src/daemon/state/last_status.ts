/**
 * The last status, for `hb status` where no daemon runs any more: beside the control socket, on /run. It is
 * written some seconds after something has happened, so that many events cost one write.
 */
import { printableJson } from "../../base/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { replaceSync } from "../../host/file/durable_file.ts";

const AFTER = 5000;

/** A status of more resources takes so long to write that the engine would notice. */
const MAX_RESOURCES = 1000;

export class LastStatus {
  readonly #path: string;
  #timer: ReturnType<typeof setTimeout> | null = null;

  constructor(directory: string, private readonly document: () => StatusDocument) {
    this.#path = `${directory}/status.json`;
  }

  /** Something has happened. */
  note(): void {
    if (this.#timer !== null) return;
    const timer = setTimeout(() => this.write(), AFTER);
    Deno.unrefTimer(timer);
    this.#timer = timer;
  }

  write(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const document = this.document();
    const count = document.snapshot.units.reduce((sum, unit) => sum + unit.resources.length, 0);
    if (count > MAX_RESOURCES) return;
    try {
      replaceSync(this.#path, printableJson(document), 0o644);
    } catch {
      // The one before stays, and says how old it is.
    }
  }
}
