/** A temporary file that the user changes in a text editor. */
import { ok, refuse, type Result } from "../../base/mod.ts";

export interface EditableTempFile {
  readonly path: string;
  /**
   * Runs the editor on the terminal and returns its exit status.
   * @param editor a shell command, as in git and crontab, so it may include arguments.
   */
  readonly edit: (editor: string) => Promise<number>;
  /**
   * Deletes the temporary file and the editor's backup files. Returns the reason for a failure, or
   * null.
   */
  readonly remove: () => Promise<string | null>;
}

/**
 * Creates a temporary file for the user to edit. It gets its own directory of mode 0700, which also
 * protects the editor's swap and backup files.
 */
export async function createEditableTempFile(
  name: string,
  text: string,
): Promise<Result<EditableTempFile, string>> {
  try {
    const directory = await Deno.makeTempDir({ prefix: "hb-edit-" });
    const path = `${directory}/${name}`;
    const remove = (): Promise<string | null> =>
      Deno.remove(directory, { recursive: true }).then(() => null, (error) => error.message);
    await Deno.writeTextFile(path, text, { mode: 0o600 }).catch(async (error) => {
      await remove();
      throw error;
    });
    return ok({ path, edit: (editor) => runEditor(editor, path), remove });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

/**
 * Runs the editor. Meanwhile, hb and the shell that launches the editor ignore SIGINT, because some
 * editors use Ctrl-C as a command.
 */
async function runEditor(editor: string, path: string): Promise<number> {
  const ignore = (): void => {};
  Deno.addSignalListener("SIGINT", ignore);
  try {
    const args = ["-c", `trap : INT; ${editor} "$@"`, "sh", path];
    return (await new Deno.Command("/bin/sh", { args }).spawn().status).code;
  } finally {
    Deno.removeSignalListener("SIGINT", ignore);
  }
}
