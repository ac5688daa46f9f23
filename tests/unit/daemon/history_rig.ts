/** Test helpers that create a real `ConfigHistory` in a temporary directory. */
import { libc } from "../../../src/host/system/libc.ts";
import { ConfigHistory } from "../../../src/daemon/state/config_history.ts";
import { asNodeName, type ConfigRevision } from "../../../src/model/mod.ts";

// Load libc before any test starts. The library stays open, so Deno would report a leak in the test
// that first loaded it.
libc();

export const revisionOf = (
  number: number,
  changes: Partial<ConfigRevision> = {},
): ConfigRevision => ({
  number,
  digest: `d${number}`,
  parent: number === 1 ? null : `d${number - 1}`,
  who: "alice (uid 1001)",
  node: asNodeName("n2"),
  when: 1_700_000_000_000,
  what: `change ${number}`,
  ...changes,
});

export class HistoryRig {
  readonly state: string = Deno.makeTempDirSync();
  readonly directory: string = `${this.state}/config-history`;
  readonly warnings: string[] = [];

  /** Opens the configuration history from the disk, as a restarted daemon would. */
  open(limits?: { readonly revisions: number; readonly bytes: number }): ConfigHistory {
    return new ConfigHistory(this.state, "/c.toml", (text) => this.warnings.push(text), limits);
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.state, { recursive: true });
  }
}
