/** The slice for CI. */
import { WEEK } from "./sequence.ts";
import { year } from "./year.ts";

year({ server: "nginx", mode: "stateless", nodes: 2 }, WEEK);
