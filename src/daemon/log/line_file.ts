/** Opens append-only log files. */
import { createFileIfMissing } from "../../host/file/new_file.ts";
import { LineWriter } from "./line_writer.ts";

/**
 * The permissions of log files. Only the owner and the administrators' group may read them, because
 * agents may print secrets.
 */
const FILE_MODE = 0o640;

/**
 * Returns a writer that appends lines to the file. `what` names the file in warnings, for example
 * `log`.
 */
export function openLineAppender(
  path: string,
  what: string,
  warn: (text: string) => void,
): LineWriter {
  const options = { append: true, create: true, mode: FILE_MODE };
  return new LineWriter({
    async open() {
      // Create the file in the background before opening it. Deno.open runs on the main thread,
      // where O_CREAT would block the daemon if the file system is frozen.
      const exists = await createFileIfMissing(path, FILE_MODE);
      return await Deno.open(path, { ...options, create: !exists });
    },
    writeNow(bytes) {
      using file = Deno.openSync(path, options);
      file.writeSync(bytes);
    },
    onProblem(why) {
      if (why === null) warn(`Logging resumed: the ${what} file ${path} is writable again`);
      else {
        warn(
          `Cannot write the ${what} file ${path}: ${why}; dropping its messages until it is ` +
            "writable",
        );
      }
    },
  });
}
