/**
 * A child process for the log tests. Its first argument is a LogConfig, and it logs each line of
 * its standard input.
 */
import { openLogger } from "../../../src/daemon/log/log.ts";
import { asNodeName } from "../../../src/model/mod.ts";

if (import.meta.main) {
  const logger = openLogger(JSON.parse(Deno.args[0]!), asNodeName("node1"));
  let rest = "";
  for await (const chunk of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      if (line === "reopen") logger.reopen();
      else logger.warning(JSON.parse(line));
    }
  }
  logger.debug("not asked for");
  logger.error("the last word");
  Deno.exit(0);
}
