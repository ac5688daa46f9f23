/** Bugs that one sequence each must reveal. */
import type { SourceMutation } from "../mutation.ts";

interface SequenceBug extends SourceMutation {
  readonly sequence: string;
  readonly finds: RegExp;
}

export const SEQUENCE_BUGS: readonly SequenceBug[] = [
  {
    bug: "a node starts a resource from a superseded configuration",
    file: "src/engine/reconfiguration/installer.ts",
    guards: [["this.#activate(entry.id, text)", "this.loaded.pass(entry)"]],
    sequence: "three/stop:n1,fill:n1,set",
    finds: /^lost: .* a later revision$/m,
  },
  {
    bug: "a node that cannot write cluster.toml does not take over",
    file: "src/engine/reconfiguration/installer.ts",
    guards: [["this.#standIn !== entry.id", "false"]],
    sequence: "two/stop:n2,fill:n2,rename,start:n2",
    finds: /^unavailable:/m,
  },
  {
    bug: "a node that missed the addition of a node assumes that the new node runs nothing",
    file: "src/engine/node/node.ts",
    guards: [["added: isJoint ? added : [],", "added: config.nodes.map(({ name }) => name),"]],
    sequence: "two-fenced/stop:n1,add:n3,move:n3",
    finds: /^split brain:/m,
  },
  {
    bug: "a restarted daemon forgets a clean shutdown",
    file: "src/engine/node/node_entries.ts",
    guards: [["this.#entries = saved;", "this.#entries = {};"]],
    sequence: "two-fenced/maintenance:n1,stop:n1,upgrade",
    finds: /^needless: .* known to be off$/m,
  },
  {
    bug: "a primary that has lost its data is promoted again",
    file: "src/engine/node/replicas/survivors.ts",
    guards: [["runs === undefined ||", "true ||"]],
    sequence: "redis-two-fenced/kill-data:n1",
    finds: /^stale: n1 promotes data without/m,
  },
  {
    bug: "a synchronous standby is outdated after deadtime",
    file: "src/engine/node/replicas/recorder.ts",
    guards: [["!database?.isSynchronous ||", "true ||"]],
    sequence: "pgsql-three-fenced/crash:n2,kill-data:n1,start:n2",
    finds: /^unavailable:/m,
  },
  {
    bug: "a standby with a backlog counts as synchronous",
    file: "src/model/databases/pgsql_database.ts",
    guards: [["synchronized.includes(replica.node.toLowerCase())", "true"]],
    sequence: "pgsql-three-fenced/backlog:n3,stop:n2,kill-data:n1",
    finds: /^stale: n3 promotes data without/m,
  },
  {
    bug: "a primary commits alone before its standby knows",
    file: "src/engine/node/requests/standby_mark.ts",
    guards: [["!ELECTABLE_MARKS.includes(request.value ?? undefined)", "false"]],
    sequence: "pgsql-two-fenced/sever:n1",
    finds: /^stale: n\d promotes data without/m,
  },
  {
    bug: "a restored standby counts as a survivor",
    file: "src/engine/node/replicas/election.ts",
    guards: [['own.holding.kind === "live"', "true"]],
    sequence: "pgsql-two-fenced/restore:n2,kill-data:n1",
    finds: /^stale: n2 promotes data without/m,
  },
  {
    bug: "node maintenance ends without new probes",
    file: "src/engine/node/resources/manual_control.ts",
    guards: [["active.length === 0 && !this.#inMaintenance.has(node)", "true"]],
    sequence: "three-fenced/maintenance:all,manual-move:n2",
    finds: /^split brain:/m,
  },
];
