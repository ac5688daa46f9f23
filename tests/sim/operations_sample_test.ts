/** Simulates one seed of each workload that mainly tests operations. */
import { testWorkloads } from "./spread.ts";

testWorkloads("operations", 0);
