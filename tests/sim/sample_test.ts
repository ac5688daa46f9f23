/** The quick suite's sample of the simulator: one seed per workload. */
import { testWorkloads } from "./spread.ts";

testWorkloads(0);
