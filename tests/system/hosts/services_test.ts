/** A slice of `deno task services`. */
import { UNBOUND } from "../services/dns.ts";
import { MARIADB } from "../services/mariadb.ts";
import { testService } from "../services/row.ts";

testService(UNBOUND, ["frozen"]);
testService(MARIADB, ["move", "frozen"]);
