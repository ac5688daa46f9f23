/**
 * Decides whether a start adopts a systemd service that is already active, or restarts it.
 *
 * A service that was started outside of hb has missed every reload on the active node, so the start
 * restarts it. But hb's own starts also activate systemd units, as dependencies or through a
 * socket. Restarting such a unit would restart the running services that require it. So a start
 * adopts a unit that became active during the current sequence of starts on this node, such as a
 * takeover.
 */
import type { InterpretedAgentResult, ResourceAgentOperation } from "../../engine/executor/mod.ts";
import type { Millis, ResourceId } from "../../model/mod.ts";

/**
 * The longest pause between resource starts that still belong to one sequence, such as a takeover.
 * A resource stop also ends the sequence.
 */
const MAX_PAUSE: Millis = 30_000;

export class SystemdUnitAdoptionPolicy {
  /**
   * The resources that were stopped when last seen. If such a resource's systemd service is already
   * active at its start, hb may restart the service. Other resources are excluded, so that a
   * repeated start does not restart a service that hb already runs.
   */
  readonly #stopped = new Set<ResourceId>();
  readonly #starting = new Set<number>();
  #beganAt: Millis = 0;
  #expiresAt: Millis = -Infinity;

  /** @param now reads CLOCK_MONOTONIC, like systemd's timestamps. */
  constructor(private readonly now: () => Millis) {}

  /**
   * Records that an operation begins, and returns the operation to run. If it starts a stopped
   * resource, the result has the added field `staleBefore`: the time at which the current sequence
   * of starts began. A systemd service that was active before that time is restarted instead of
   * adopted.
   */
  begin(operation: ResourceAgentOperation): ResourceAgentOperation {
    const { id, action, resource } = operation;
    if (action === "stop") this.#expiresAt = -Infinity;
    if (action !== "start") return operation;
    const now = this.now();
    if (this.#starting.size === 0 && now > this.#expiresAt) this.#beganAt = now;
    this.#starting.add(id);
    return this.#stopped.delete(resource.id)
      ? { ...operation, staleBefore: this.#beganAt }
      : operation;
  }

  end(
    { id, action, resource }: ResourceAgentOperation,
    verdict: InterpretedAgentResult["verdict"],
  ): void {
    if (this.#starting.delete(id)) this.#expiresAt = this.now() + MAX_PAUSE;
    if (action !== "probe" && action !== "stop") return;
    if (verdict === "stopped" || verdict === "done") this.#stopped.add(resource.id);
    else this.#stopped.delete(resource.id);
  }
}
