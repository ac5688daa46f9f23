/**
 * A *hindered* replica may have every write, but its promotion would probably fail. It remains the
 * successor of a failed primary, but no planned command moves the primary to it.
 */
import type { NodeName, ResourceId } from "../names.ts";

export type Hindrance =
  /** It has stopped following its primary, for no known reason. */
  | { readonly cause: "stalled" }
  /** PostgreSQL ends the recovery of a standby that has a lower limit than its primary. */
  | { readonly cause: "limit"; readonly name: string; readonly required: number }
  /** The server answers, but its agent fails. */
  | { readonly cause: "agent" };

export type HinderedReplica = Hindrance & {
  readonly resource: ResourceId;
  readonly node: NodeName;
};

export function describeHindrance(hindrance: Hindrance): string {
  switch (hindrance.cause) {
    case "stalled":
      return "it does not follow the primary";
    case "limit":
      return `its ${hindrance.name} is below the primary's ${hindrance.required}`;
    case "agent":
      return "its agent fails";
  }
}
