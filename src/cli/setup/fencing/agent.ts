/** Calls a fence agent on a node that may not have hb yet. */
import { hideIpmiPassword } from "../../../model/mod.ts";
import { type RootShellHost, sh } from "../../ssh/host.ts";
import { type Device, lastLine, READ_PASSWORD } from "./method.ts";

/** Aborts unless the agent succeeds, which for `status` means that the machine is on. */
export async function callAgent(
  host: RootShellHost,
  agent: string,
  params: Device["params"],
  password: string = "",
): Promise<void> {
  const given = {
    ...params,
    // As in the daemon's calls.
    disable_timeout: "true",
    // The password's file does not exist yet.
    ...params["password_script"] ? { password_script: "printenv HB_PASSWORD" } : {},
  };
  const options = agent === "fence_ipmilan" ? hideIpmiPassword(given).params : given;
  const { status, stdout, stderr } = await host.shell.run(
    // The daemon has neither the administrator's proxy nor an SSH agent.
    sh`env -i PATH="$PATH" LANG=C.UTF-8 sh -c ${READ_PASSWORD + sh`timeout 60 ${agent}`}`,
    [password, ...Object.entries(options).map((pair) => pair.join("=")), ""].join("\n"),
  );
  if (status === 0) return;
  const output = (stderr + stdout).replace(/^Please use '-h'.*|^[\d :,-]+ERROR: /gm, "");
  const reason = lastLine(password === "" ? output : output.replaceAll(password, "***"));
  const call = [agent, params["action"], params["plug"] ?? params["ip"] ?? params["devices"]];
  host.fail(`Fence test failed: ${call.join(" ")}: ${reason || `exit status ${status}`}`);
}
