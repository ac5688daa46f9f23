/** Plants bugs in a daemon that preloads this module. SIGUSR2 adds one to the safety core. */
import { AlertDispatcher } from "../../../src/daemon/alert/alerts.ts";
import { SummarizingEventLog } from "../../../src/daemon/log/mass_events.ts";
import { Executor } from "../../../src/engine/executor/mod.ts";
import { FailoverTracker } from "../../../src/engine/failover/mod.ts";
import { StrayResourceTracker } from "../../../src/engine/node/resources/strays.ts";
import { ConditionTracker } from "../../../src/views/status/mod.ts";
import { plantBug } from "../../support/planted_bug.ts";

plantBug(AlertDispatcher.prototype, "send");
plantBug(ConditionTracker.prototype, "update");
plantBug(FailoverTracker.prototype, "advance");
plantBug(StrayResourceTracker.prototype, "settle");
plantBug(SummarizingEventLog.prototype, "log");
Deno.addSignalListener("SIGUSR2", () => plantBug(Executor.prototype, "tick"));
