import { fileURLToPath } from "node:url";
import type { BootedHost } from "./booted_host.ts";

const CACHE = fileURLToPath(new URL("../../../.cache", import.meta.url));

/** Keeps the hosts' journals after a failure, because closing the lab deletes their disks. */
export async function saveJournals(
  hosts: readonly BootedHost[],
  suite: string,
  title: string,
): Promise<void> {
  const directory = `${CACHE}/${suite}/${title.replaceAll(/\W/g, "-")}`;
  await Deno.mkdir(directory, { recursive: true });
  for (const host of hosts) {
    await Deno.writeTextFile(`${directory}/${host.name}.log`, await host.journal());
  }
  console.log(`The journals are in ${directory}`);
}
