/** The cached disk image, and saved copies of booted guests that resume in seconds. */
import { fileURLToPath } from "node:url";
import { DemoLabError, runOrThrow } from "../../../../src/cli/demo/lab/command.ts";
import { until } from "../../../../src/cli/demo/lab/mod.ts";
import { type Guest, VM_EVENTUAL_TIMEOUT_MS } from "./guest.ts";
import { VmLab } from "./vm_lab.ts";

const RECIPE = fileURLToPath(new URL("build_image.sh", import.meta.url));
export const VM_IMAGE_DIRECTORY = Deno.env.get("HB_VM_IMAGE") ??
  fileURLToPath(new URL("../../../../.cache/vms", import.meta.url));

export const savedGuestPaths = (number: number) => ({
  disk: `${VM_IMAGE_DIRECTORY}/guest${number}.qcow2`,
  memory: `${VM_IMAGE_DIRECTORY}/guest${number}.memory`,
});

/**
 * Builds the disk image and the saved memory images of the guests, if they are missing or outdated.
 */
export async function prepareImage(): Promise<void> {
  const recipe = await Deno.readTextFile(RECIPE);
  await once("image", recipe, () => runOrThrow(["bash", RECIPE, VM_IMAGE_DIRECTORY]));
  await once("guests", recipe + await runOrThrow(["qemu-system-x86_64", "--version"]), saveGuests);
}

async function once(part: string, inputs: string, build: () => Promise<unknown>): Promise<void> {
  const stamp = `${VM_IMAGE_DIRECTORY}/${part}.inputs`;
  if (await Deno.readTextFile(stamp).catch(() => null) === inputs) return;
  console.log(`Preparing the ${part} in ${VM_IMAGE_DIRECTORY}. This takes several minutes.`);
  await runOrThrow(["rm", "-f", stamp, `${VM_IMAGE_DIRECTORY}/guests.inputs`]);
  await build();
  await Deno.writeTextFile(stamp, inputs);
}

const NAMES = ["node1", "node2", "node3", "node4"];
const SAVE_ATTEMPTS = 3;
/**
 * The timeout for resuming a guest from its saved memory image, in milliseconds. A resume normally
 * takes a few seconds.
 */
const RESUME_WITHIN = 90_000;

/**
 * Boots each guest, saves its disk and memory, and checks that the saved guest resumes. A guest
 * that does not respond after the resume is saved again, because it would fail every test.
 */
async function saveGuests(): Promise<void> {
  for (const [index, name] of NAMES.entries()) {
    for (let attempt = 1;; attempt++) {
      await withGuest(index + 1, save);
      const problem = await withGuest(index + 1, resume).catch((error: Error) => error.message);
      if (problem === undefined) break;
      const message = `The saved guest ${name} does not answer after a resume: ${problem}`;
      if (attempt === SAVE_ATTEMPTS) throw new DemoLabError(message);
      console.log(`${message}\nSaving it again.`);
    }
  }
}

async function withGuest(number: number, use: (guest: Guest) => Promise<void>): Promise<void> {
  const lab = await VmLab.open(VM_IMAGE_DIRECTORY, NAMES, "/dev/null");
  try {
    await use(lab.guest(number));
  } finally {
    await lab.close();
  }
}

async function save(guest: Guest): Promise<void> {
  const { disk, memory } = savedGuestPaths(guest.number);
  await guest.create(`${VM_IMAGE_DIRECTORY}/root.raw`, "");
  await guest.powerOn();
  await guest.sh("systemctl is-system-running --wait || true; sync");
  await guest.monitor(`migrate -d "exec:cat > '${memory}'"`);
  const isSaved = async () => (await guest.monitor("info migrate")).includes("completed");
  await until(`${guest.name} is saved`, VM_EVENTUAL_TIMEOUT_MS, isSaved, () => "", 500);
  await guest.powerOff();
  await Deno.copyFile(`${guest.directory}/root.qcow2`, disk);
}

async function resume(guest: Guest): Promise<void> {
  const { disk, memory } = savedGuestPaths(guest.number);
  await guest.create(disk, "");
  await guest.powerOn(memory, RESUME_WITHIN);
}
