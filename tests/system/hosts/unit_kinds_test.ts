/** A slice of unit_matrix_test.ts. */
import { testUnits } from "./unit_kinds.ts";

testUnits(
  ["wrapper", "target", "socket", "late", "afterHb", "agent"],
  [
    "a crash of the process",
    "a start during a move",
    "a forced reboot",
    "a start on the way to rescue mode",
  ],
);
