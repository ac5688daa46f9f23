/** Takes each database through a few events with damaged data, and Redis through deliberate acts. */
import { year } from "../year.ts";

year("pgsql", "two", ["restored-standby-with-state-in-blackout", "unmounted-primary-in-blackout"]);
year("redis", "two", [
  "erased-primary-in-blackout",
  "flush-and-failover",
  "switch-to-stuck-replica",
]);
year("redis-aof", "two", ["unmounted-primary-in-shutdown", "flush-and-blackout"]);
