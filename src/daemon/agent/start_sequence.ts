/**
 * Decides what hb does if it must start a systemd service that is already active: keep the service
 * running (adopt it), or restart it.
 *
 * - A service that was started outside of hb is restarted, because it has missed every reload on
 *   the active node.
 * - A service that became active while hb was starting a series of resources on this node, as in a
 *   takeover, is adopted. One of those starts may have activated it, as a dependency or through a
 *   socket. A restart would also restart the running services that require it.
 */
import type { InterpretedAgentResult, ResourceAgentOperation } from "../../engine/executor/mod.ts";
import type { Millis, ResourceId } from "../../model/mod.ts";

/**
 * Resource starts count as one series, such as a takeover, if the pauses between them are at most
 * this long. Stopping a resource ends the series immediately.
 */
const MAX_PAUSE: Millis = 30_000;

export class SystemdUnitAdoptionPolicy {
  /**
   * The resources whose last probe or stop left them stopped. Only these resources may have their
   * systemd service restarted by a start action. A repeated start therefore does not restart a
   * service that hb already runs.
   */
  readonly #stopped = new Set<ResourceId>();
  readonly #starting = new Set<number>();
  #beganAt: Millis = 0;
  #expiresAt: Millis = -Infinity;

  /** @param now reads CLOCK_MONOTONIC, like systemd's timestamps. */
  constructor(private readonly now: () => Millis) {}

  /**
   * Records that an agent operation begins, and returns the operation to run. For the start of a
   * stopped resource, it adds `staleBefore`, the time at which hb began its current series of
   * resource starts. If the systemd service was already active before that time, the start restarts
   * it.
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
