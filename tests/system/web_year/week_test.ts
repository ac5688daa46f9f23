/** The slice for CI. Its seed draws a renewal, a closed port on the standby and a restart of hb. */
import { year } from "./year.ts";

year({ server: "nginx", mode: "stateless", nodes: 2 }, ["3@51231"]);
