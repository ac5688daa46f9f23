/** Runs hb's commands against the real engines of a simulated cluster. */
import { main } from "../../../src/cli/mod.ts";
import type { UnescapedCliIo } from "../../../src/cli/io.ts";
import { ok } from "../../../src/base/mod.ts";
import type { NodeName } from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest, Effect, Node } from "../../../src/engine/node/mod.ts";
import {
  createControlApp,
  operatorReplyOf,
  RECHECK_FAILOVER_STATUS_URL_PATH,
} from "../../../src/views/status/mod.ts";
import type { Rig } from "../engine/node/rig.ts";
import { configTextOf } from "../../sim/cluster/config_distribution.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";
import { FailoverTracker } from "../../../src/engine/failover/mod.ts";

export const engineOf = (rig: Rig, name: NodeName): Node => rig.daemons.get(name)!.node;

type Reply = Effect & { readonly kind: "reply" };

/** Submits a request as the control socket does, and advances simulated time until the reply. */
function replyTo(rig: Rig, name: NodeName, request: AdminOrAgentRequest): Reply {
  const replies: Reply[] = [];
  rig.onEffect = (_name, effect) => {
    if (effect.kind === "reply" && effect.id === 7) replies.push(effect);
  };
  rig.sendInput(name, { kind: "request", id: 7, request, confirm: true, wall: rig.now });
  if (rig.until(() => replies.length > 0, 10_000) === null) throw new Error("no reply");
  return replies[0]!;
}

/** Returns the reason for a refusal, or null. */
export const submitRequest = (
  rig: Rig,
  name: NodeName,
  request: AdminOrAgentRequest,
): string | null => replyTo(rig, name, request).problem;

/**
 * Runs an hb command line on a node. Returns the exit status in brackets, followed by the output.
 */
export async function hb(
  rig: Rig,
  name: NodeName,
  line: string,
  changes: Partial<UnescapedCliIo> = {},
): Promise<string> {
  const text = (): string => configTextOf(rig.host(name).file ?? rig.config);
  const tracker = new FailoverTracker();
  const app = createControlApp(
    () => ({
      ...statusDocumentOf(),
      madeBy: name,
      ...tracker.view && { failover: tracker.view },
      snapshot: engineOf(rig, name).snapshot(rig.now),
    }),
    (request) => Promise.resolve(operatorReplyOf(replyTo(rig, name, request))),
    {
      config: text,
      loaded: text,
      clusterState: () => engineOf(rig, name).clusterState(rig.now),
      uid: null,
    },
  );
  const io = fakeIo({
    changes: {
      now: () => rig.now,
      pause: (length) => Promise.resolve(void rig.run(length)),
      request: async (_socket, method, path, body) => {
        if (path === RECHECK_FAILOVER_STATUS_URL_PATH) {
          while (tracker.advance(engineOf(rig, name).failoverInput(rig.now), rig.now));
        }
        const init = method === "POST" ? { method, body: JSON.stringify(body) } : { method };
        const response = await app.request(path, init, { by: null, uid: 0 });
        return ok({ status: response.status, body: await response.text() });
      },
      ...changes,
    },
  });
  const code = await main(line.split(" "), io);
  return `[${code}] ${[...io.printed, ...io.complaints].join("\n")}`;
}

export function isolateNode(rig: Rig, name: NodeName): void {
  for (const peer of rig.names) {
    rig.network.cut(name, peer);
    rig.network.cut(peer, name);
  }
}

export const activeOn = (rig: Rig, resource: string): readonly NodeName[] =>
  rig.names.filter((name) => rig.runsOn(name).includes(resource));
