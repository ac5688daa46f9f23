/**
 * Tests which line of a fence agent's output is shown as the reason for its failure. The samples
 * come from real agents.
 */
import { assertEquals } from "@std/assert";
import { extractFenceFailureReason } from "../../../src/daemon/fence/call.ts";

const CASES: Readonly<Record<string, { readonly output: string; readonly line: string }>> = {
  "fencing.py's error is preferred to its usage hint": {
    output: "WARNING:root:Parse error: Ignoring unknown option 'plug=7'\n\n" +
      "2026-11-22 16:07:13,697 ERROR: Ipmitool not found or not accessible\n\n" +
      "2026-11-22 16:07:13,697 ERROR: Please use '-h' for usage\n\n",
    line: "Ipmitool not found or not accessible",
  },
  "a traceback is reduced to its exception": {
    output: 'Traceback (most recent call last):\n  File "/usr/share/fence/fencing.py", line 515\n' +
      "pexpect.exceptions.ExceptionPexpect: The command was not found: /usr/bin/telnet.\n",
    line: "pexpect.exceptions.ExceptionPexpect: The command was not found: /usr/bin/telnet.",
  },
  "ha_log.sh's line with a reason is chosen": {
    output: ":\tERROR:  ipmitool not installed\n:\tERROR:  error executing ipmitool: \n",
    line: "ipmitool not installed",
  },
  "the last line is used if none has a reason": {
    output: "Parse error: Ignoring unknown option 'plug=7'\nPlease use '-h' for usage\n",
    line: "Please use '-h' for usage",
  },
  "blank output has no reason": { output: "\n \n", line: "" },
};

for (const [name, { output, line }] of Object.entries(CASES)) {
  Deno.test(`extracting the failure reason from a fence agent's output: ${name}`, () => {
    assertEquals(extractFenceFailureReason(output), line);
  });
}

Deno.test("the failure reason from a fence agent's output is truncated to 200 characters", () => {
  assertEquals(extractFenceFailureReason("x".repeat(5000)), `${"x".repeat(199)}…`);
});
