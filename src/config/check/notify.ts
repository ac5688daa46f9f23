/**
 * Checks that each [[notify]] names a program, an uncloned resource or group, and existing nodes.
 */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import { type ConfigValidationRule, definedEntriesWithIndex } from "./checking.ts";

export const checkNotifyScripts: ConfigValidationRule = (checking) => {
  const { directory } = checking;
  for (const { index, value } of definedEntriesWithIndex(checking.draft.notify)) {
    const { resource, command, on, nodes, priority } = value;
    const reject = (key: string, why: string): void =>
      checking.error(["notify", index, key], `Cannot use ${key} in [[notify]]: ${why}`);
    if (command?.length === 0 || /^(?!\/).*[\s/]/.test(command?.[0] ?? "")) {
      reject("command", "it must begin with a program name or an absolute path");
    }
    if (on?.length === 0) reject("on", "it must list at least one state");
    for (const [key, names] of Object.entries({ nodes, priority: Object.keys(priority ?? {}) })) {
      for (const { value: node } of definedEntriesWithIndex(names)) {
        const why = directory.explainUnknownNode(node);
        if (why !== null) reject(key, `${node}: ${why}`);
      }
    }
    if (resource === undefined || !directory.knowsAllNames) continue;
    const kind = directory.kindOf(resource);
    if (kind === "clone" || directory.enclosingClone(resource) !== undefined) {
      reject("resource", `${resource} is cloned; use an [[alert]] for its events`);
    } else if (kind !== "resource" && kind !== "group") {
      const hint = formatSpellingSuggestion(resource, directory.namesOf("resource", "group"));
      reject("resource", `there is no resource or group named ${resource}${hint}`);
    }
  }
};
