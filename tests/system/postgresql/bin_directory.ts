const VERSIONS = "/usr/lib/postgresql";
/** The program directory of the newest installed PostgreSQL version. */
export const POSTGRES_BIN_DIRECTORY = `${VERSIONS}/${newestVersion()}/bin`;

function newestVersion(): number {
  try {
    const versions = [...Deno.readDirSync(VERSIONS)].map(({ name }) => Number(name));
    return Math.max(...versions.filter((version) => version > 0));
  } catch {
    return 15;
  }
}
