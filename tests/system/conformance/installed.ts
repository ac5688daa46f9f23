/**
 * True if crm_simulate from Pacemaker 2.1.5 is installed. The conformance tests compare hb with
 * that version.
 */
export const HAS_CRM_SIMULATE: boolean = await new Deno.Command("crm_simulate", {
  args: ["--version"],
}).output()
  .then(({ stdout }) => new TextDecoder().decode(stdout).includes("Pacemaker 2.1.5"))
  .catch(() => false);
