/** Simulates one seed of each workload that mainly tests faults. */
import { testWorkloads } from "./spread.ts";

testWorkloads("faults", 0);
