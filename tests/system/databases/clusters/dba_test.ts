/** Takes both databases through a DBA's work. Random years draw the other scopes too. */
import { year } from "../year.ts";

year("pgsql", "two", [
  "hardened-login-on-both",
  "moved-file-on-primary",
  "replication-password-on-both",
  "raised-limit-on-primary",
  "mistyped-parameter-on-standby",
  "delayed-replay-on-standby",
  "hanging-archive-on-both",
  "forced-switchover",
  "restore-to-time",
]);
year("redis-aof", "two", ["config-rewrite-on-both", "new-password-on-primary"]);
