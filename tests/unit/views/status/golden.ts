/**
 * Compares status output with golden files. Each test case has one file, which begins with a
 * description. `deno test -A -- --rewrite` updates the files.
 */
import { assertEquals } from "@std/assert";

const FOLDER = new URL("../../../golden/status/", import.meta.url);

/** Compares `text` with tests/golden/status/NAME.txt, which begins with the description `about`. */
export async function assertGolden(name: string, about: string, text: string): Promise<void> {
  const file = new URL(`${name}.txt`, FOLDER);
  const whole = `# ${about}\n\n${text}\n`;
  if (Deno.args.includes("--rewrite")) return await Deno.writeTextFile(file, whole);
  assertEquals(await Deno.readTextFile(file), whole, `${name}.txt differs; see --rewrite`);
}
