/** The web server examples survive the power failure of their active node. */
import { assertEquals } from "@std/assert";
import {
  awaitServingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  VIP,
  writeHostNameWebPages,
} from "./lab/scenario.ts";

for (const name of ["minimal", "cluster", "fencing", "nginx-on-both"]) {
  scenario(
    `with ${name}.toml, the web server fails over if the active node loses power`,
    {},
    async (lab) => {
      await writeHostNameWebPages(lab.guests);
      await installHb(lab.guests, await readExampleConfig(name));
      await startHb(lab.guests);
      const active = await awaitServingGuest(lab, lab.guests);
      const standby = lab.guest(3 - active.number);
      assertEquals(await standby.hasAddress(VIP), false);
      await active.powerOff();
      await awaitServingGuest(lab, [standby]);
    },
  );
}
