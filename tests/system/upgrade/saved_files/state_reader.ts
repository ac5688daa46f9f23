/** Opens state.json, and then the records that its runtime settings hold as text. */
import { assert, assertEquals } from "@std/assert";
import { openStateDirectory } from "../../../../src/daemon/state/state.ts";
import type { SavedState } from "../../../../src/engine/node/mod.ts";
import {
  COMMITTED_REVISION_REGISTER,
  configInstallResultRegisterOf,
  paxosVoteRegisterOf,
} from "../../../../src/engine/reconfiguration/records.ts";
import { RUNTIME_SETTING_KINDS as KINDS } from "../../../../src/engine/settings/setting_kinds.ts";
import {
  asNodeName,
  dropInvalidOrExcessSettings,
  type ResourceId,
  type RuntimeSettingsByKey,
  type UnitName,
  type WallTime,
} from "../../../../src/model/mod.ts";
import type { SavedFile } from "./readers.ts";
import { assertWhole } from "./whole.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

/** Release 0.1.0 distributed cluster.toml in these. The engine no longer acts on them. */
const LEGACY_SETTING = /^(given|givenText|verdict|applied|exemptionAuthor)(\/|$)/;

type Opened = Extract<Awaited<ReturnType<typeof openStateDirectory>>, { ok: true }>["value"];

/** Opens the directory as a daemon does at its start. The clock is 0, so it hides no generation. */
export async function openDirectory(directory: string): Promise<Opened> {
  const opened = await openStateDirectory(directory, 0 as WallTime);
  if (!opened.ok) throw new Error(opened.problem);
  await opened.value.store.close();
  assertEquals(opened.value.problems, []);
  return opened.value;
}

export async function readState({ directory, text, isSince }: SavedFile): Promise<void> {
  const { saved } = await openDirectory(directory);
  assert(saved !== null);
  const { format: _, ...stored } = JSON.parse(text);
  const settings = dropInvalidOrExcessSettings(saved.settings);
  assertWhole({ ...saved, settings }, stored);
  assertSettingsParse(settings);
  assertResources(saved);

  assertEquals(KINDS.standby.valueIn(settings, n2), true);
  assertEquals(KINDS.target.valueIn(settings, "batch"), "stopped");
  assertEquals(KINDS.managed.valueIn(settings, "legacy"), false);
  assertEquals(KINDS.attribute.valueIn(settings, n1, "site"), "north");
  assertEquals(KINDS.maintenance.valueIn(settings), true);
  assertWhole(saved.fencing, [{ target: "n2", device: "power", state: "done" }]);
  if (isSince("0.2.0")) {
    const ban = KINDS.ban.valueIn(settings, "app", "cli-ban-app-on-n2");
    assertWhole(ban, { nodes: ["n2"], except: false, promoted: false });
    assertEquals(saved.revision?.revision.number, 2);
    assertRevisionRecords(settings);
  }
  if (isSince("0.3.0")) assertEquals(saved.nodes?.[n2]?.ending, "off");
  if (isSince("0.4.0")) {
    const record = KINDS.replicas.valueIn(settings, "db-cluster" as UnitName, n1);
    assertWhole(record, JSON.parse(settings["replicas/db-cluster/n1"]!.value!));
    assertWhole(record, { primary: "n1", resource: "redis", current: ["n1"] });
  }
  if (isSince("0.10.0")) {
    const move = KINDS.lastingMove.valueIn(settings, "moved" as UnitName);
    assertEquals(move, { stage: "ending", to: n1 });
  }
}

/** The engine keeps a setting that it cannot parse, but does not act on it. */
function assertSettingsParse(settings: RuntimeSettingsByKey): void {
  const parses = (key: string): boolean =>
    Object.values(KINDS).some((kind) => {
      const names = kind.namesIn(key);
      return names !== null && Reflect.apply(kind.valueIn, kind, [settings, ...names]) !== null;
    });
  const ignored = Object.entries(settings)
    .filter(([key, { value }]) => value !== null && !LEGACY_SETTING.test(key) && !parses(key));
  assertEquals(ignored, [], "The engine ignores stored settings");
}

function assertResources({ resources }: SavedState): void {
  assertWhole(resources["app" as ResourceId], {
    failures: [{ action: "monitor", count: 1 }],
    lastFailure: { status: 7 },
    running: { params: { fake: "red" } },
  });
  assertEquals(resources["redis" as ResourceId]?.promoted, true);
}

function assertRevisionRecords(settings: RuntimeSettingsByKey): void {
  const registers = {
    "committed": COMMITTED_REVISION_REGISTER,
    "vote/n2": paxosVoteRegisterOf(n2),
    "install/n2": configInstallResultRegisterOf(n2),
  };
  for (const [name, register] of Object.entries(registers)) {
    const pieces = Object.entries(settings).filter(([key]) => key.startsWith(`revision/${name}/`));
    const json = pieces.map((_, at) => settings[`revision/${name}/${at}`]?.value ?? "").join("");
    assertWhole(register.read(settings), JSON.parse(json));
  }
}
