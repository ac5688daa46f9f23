/** The status field `given`: the nodes that have installed the committed cluster.toml. */
import type { NodeName } from "../../model/mod.ts";
import { COMMITTED_REVISION_REGISTER, configInstallResultRegisterOf } from "./records.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

export interface ConfigValidationResultsByNode {
  readonly digest: string;
  /**
   * Each node's result: "can" if it has validated the file, "cannot" if that failed, and "has" if
   * it has installed the file.
   */
  readonly verdicts: readonly {
    readonly node: NodeName;
    readonly word: "can" | "cannot" | "has";
    /** The reason why the node could not validate the file. Empty unless the validation failed. */
    readonly why: string;
  }[];
}

export function viewCommitted(
  replica: ConfigTransactionReplica,
): ConfigValidationResultsByNode | null {
  const { settings, parts: { change } } = replica;
  const head = COMMITTED_REVISION_REGISTER.read(settings);
  if (head === null) return null;
  const verdicts = change.active.order.flatMap(
    (node): ConfigValidationResultsByNode["verdicts"] => {
      const install = configInstallResultRegisterOf(node).read(settings);
      if (install?.id !== head.id) return [];
      return [{ node, word: install.state === "failed" ? "cannot" : "has", why: install.why }];
    },
  );
  return { digest: head.revision.digest, verdicts };
}
