/** The slice for CI. It names its steps, because a seed draws others whenever a step is added. */
import { year } from "./year.ts";

year({ server: "nginx", mode: "stateless", nodes: 2 }, [
  "renew:active",
  "restart-hb:active",
  "closed-port:standby",
]);
