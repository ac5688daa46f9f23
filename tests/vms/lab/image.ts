/** The cached disk image, and saved copies of booted guests that resume in seconds. */
import { must } from "../../../src/lab/command.ts";
import { until } from "../../../src/lab/mod.ts";
import { EVENTUALLY } from "./guest.ts";
import { VmLab } from "./vm_lab.ts";

const RECIPE = new URL("build_image.sh", import.meta.url).pathname;
export const IMAGE = Deno.env.get("HB_VM_IMAGE") ??
  new URL("../../../.cache/vms", import.meta.url).pathname;

export const savedGuest = (number: number) => ({
  disk: `${IMAGE}/guest${number}.qcow2`,
  memory: `${IMAGE}/guest${number}.memory`,
});

/** Builds the parts that are missing or outdated. */
export async function prepareImage(): Promise<void> {
  const recipe = await Deno.readTextFile(RECIPE);
  await once("image", recipe, () => must(["bash", RECIPE, IMAGE]));
  await once("guests", recipe + await must(["qemu-system-x86_64", "--version"]), saveGuests);
}

async function once(part: string, inputs: string, build: () => Promise<unknown>): Promise<void> {
  const stamp = `${IMAGE}/${part}.inputs`;
  if (await Deno.readTextFile(stamp).catch(() => null) === inputs) return;
  console.log(`Preparing the ${part} in ${IMAGE}. This takes several minutes.`);
  await must(["rm", "-f", stamp, `${IMAGE}/guests.inputs`]);
  await build();
  await Deno.writeTextFile(stamp, inputs);
}

async function saveGuests(): Promise<void> {
  const lab = await VmLab.open(IMAGE, ["node1", "node2", "node3", "node4"], "/dev/null");
  try {
    for (const guest of lab.guests) {
      const { disk, memory } = savedGuest(guest.number);
      await guest.create(`${IMAGE}/root.raw`, "");
      await guest.powerOn();
      await guest.sh("systemctl is-system-running --wait || true; sync");
      await guest.monitor(`migrate -d "exec:cat > '${memory}'"`);
      const isSaved = async () => (await guest.monitor("info migrate")).includes("completed");
      await until(`${guest.name} is saved`, EVENTUALLY, isSaved, () => "", 500);
      await guest.powerOff();
      await Deno.copyFile(`${guest.directory}/root.qcow2`, disk);
    }
  } finally {
    await lab.close();
  }
}
