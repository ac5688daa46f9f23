/** Connects both sides of a stand-in (`model/stand_in.ts`) to the engine. */
import type { Node } from "../../../engine/node/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { guard } from "../../../host/system/guard.ts";
import type { ClusterConfig, NodeName, ResourceId } from "../../../model/mod.ts";
import type { Drainer } from "../drainer.ts";
import { type HolderHost, StandInHolder } from "./holder.ts";
import { type StandbyHost, StandInStandby } from "./standby.ts";

export class AddressStandIns {
  readonly holder: StandInHolder;
  readonly standby: StandInStandby;
  #news: number = -1;
  #taken: readonly ResourceId[] = [];

  constructor(
    self: NodeName,
    config: () => ClusterConfig,
    private readonly engine: Node,
    drainer: Drainer,
    daemon: HolderHost & Omit<StandbyHost, "silences">,
  ) {
    this.holder = new StandInHolder(self, config, drainer, daemon);
    this.standby = new StandInStandby(self, config, drainer, {
      ...daemon,
      silences: () => engine.standInFacts(bootNow()).silences,
    });
  }

  /** Call it after each step of the engine. */
  review(): void {
    guard.run("the stand-ins", () => {
      const { engine } = this;
      const hasNews = engine.news !== this.#news;
      this.#news = engine.news;
      if (hasNews) this.#taken = engine.addressesWithStandIn();
      const { silences, doubted } = engine.standInFacts(bootNow());
      this.holder.review(doubted, this.#taken);
      this.standby.review(silences, hasNews);
    });
  }
}
