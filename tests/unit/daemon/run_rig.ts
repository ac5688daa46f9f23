/** Supervises real programs for the duration of a test. */
import { ProgramSupervisor } from "../../../src/daemon/programs/program_supervisor.ts";
import type { SupervisedProgramConfig } from "../../../src/model/mod.ts";

const SELF = new TextDecoder().decode(new Deno.Command("id", { args: ["-un"] }).outputSync().stdout)
  .trim();

export const run = (name: string, script: string, user = SELF): SupervisedProgramConfig => ({
  name,
  command: ["/bin/sh", "-c", script],
  user,
});

interface Fixture {
  readonly logged: string[];
  /** Creates a supervisor, as a newly started daemon would. It is closed when the test ends. */
  readonly newSupervisor: () => ProgramSupervisor;
  readonly file: string;
  readonly read: () => readonly string[];
}

export const supervisorTest = (
  name: string,
  act: (fixture: Fixture) => Promise<void>,
  ignore = false,
) =>
  Deno.test({
    name,
    ignore,
    fn: async () => {
      const directory = await Deno.makeTempDir();
      await Deno.chmod(directory, 0o777);
      const [logged, supervisors]: [string[], ProgramSupervisor[]] = [[], []];
      const file = `${directory}/output`;
      const newSupervisor = () => {
        const made = new ProgramSupervisor(`${directory}/run`, (_, text) => logged.push(text));
        supervisors.push(made);
        return made;
      };
      const read = () => {
        try {
          return Deno.readTextFileSync(file).trimEnd().split("\n");
        } catch {
          return [];
        }
      };
      try {
        await act({ logged, newSupervisor, file, read });
      } finally {
        await Promise.all(supervisors.map((each) => each.close()));
        await Deno.remove(directory, { recursive: true });
      }
    },
  });
