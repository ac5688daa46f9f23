/** The commands and the configuration of the PostgreSQL guide, with the lab's names and addresses. */
import { stepReader, withFenceCommand } from "../hosts/guide_page.ts";
import { withLabNamesAndAddresses } from "../hosts/readme_steps.ts";

const step = stepReader("docs/operate/postgresql.md");

export const STEPS = {
  variables: step("Set-up"),
  configure: step("Set-up", 1),
  createUser: step("Set-up", 2),
  copy: step("Set-up", 3),
  setUp: step("Set-up", 4),
  switchover: step("Planned switchover"),
  rewind: step("Rejoin a former primary"),
  baseBackup: step("Rejoin a former primary", 1),
  restart: step("Change a parameter"),
  minorUpgrade: step("Minor upgrade"),
  backUp: step("Restore from a backup"),
  replaceData: step("Restore from a backup", 1),
  acceptLoss: step("Restore from a backup", 2),
  copyRestored: step("Restore from a backup", 3),
  setTarget: step("Restore from a backup", 4),
  removeTarget: step("Restore from a backup", 5),
  unlock: step("No node is promoted"),
} as const;

/** The steps that `RowWriter` needs in addition. */
export const ADMIT_CLIENT: string = withLabNamesAndAddresses(
  "echo 'host postgres postgres 192.168.1.0/24 trust' >>$PGCONF/pg_hba.conf",
);
export const CREATE_TABLE = "as_postgres psql -c 'create table written (number int primary key)'";

export const guideConfig = (fenceCommand: string, rejoin: "automatic" | "manual"): string =>
  withFenceCommand(step("Set-up", 0, "toml"), fenceCommand)
    .replace("auto_rejoin = true", `auto_rejoin = ${rejoin === "automatic"}`);
