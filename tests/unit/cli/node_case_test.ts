/** Commands accept a node's name in any case, as host names are. */
import { assertEquals } from "@std/assert";
import { Rig, WEB } from "../engine/node/rig.ts";
import { hb } from "./simulated_cluster.ts";

Deno.test("a command has the same result if the node's name is in another case", async () => {
  const [exact, other] = [Rig.settled({ nodes: 3, ...WEB }), Rig.settled({ nodes: 3, ...WEB })];
  for (
    const line of [
      "move web n2",
      "move web n2",
      "ban web n2",
      "clear web n2",
      "standby n3",
      "online n3",
      "maintenance on n2",
      "maintenance off n2",
      "attribute n2 rack 7",
      "attribute n2 rack",
      "cleanup --node n2",
      "failcount --node n2",
      "explain web n2",
      "explain web --node-down n2",
      "explain web --fail nginx@n1",
      "accept-data-loss web n2",
      "fence list n2",
      "fence confirm n2",
      "fence n2",
    ]
  ) {
    const typed = line.replace(/\bn(\d)/, "N$1");
    assertEquals(await hb(other, other.names[0]!, typed), await hb(exact, exact.names[0]!, line));
  }
});
