/** Whether the version of crm_simulate that hb is compared with is installed. */
export const HAS_CRM_SIMULATE: boolean = await new Deno.Command("crm_simulate", {
  args: ["--version"],
}).output()
  .then(({ stdout }) => new TextDecoder().decode(stdout).includes("Pacemaker 2.1.5"))
  .catch(() => false);
