/** The types that the fencing methods share. */
import type { ClusterConfig, NodeName } from "../../../model/mod.ts";
import type { RootShellHost } from "../../ssh/host.ts";
import type { ProcedureStep } from "../../ssh/procedure.ts";

/** The part of `--fencing` after the method's name. `host` is empty if the method has none. */
export interface Endpoint {
  readonly user: string;
  readonly host: string;
  readonly port?: string;
}

export interface Survey {
  readonly config: ClusterConfig;
  /** The nodes that run resources. */
  readonly hosts: readonly RootShellHost[];
  readonly endpoints: readonly Endpoint[];
  /** The machines that the administrator has stated. */
  readonly stated: ReadonlyMap<NodeName, string>;
  readonly isInsecure: boolean;
  /** Reads the password or prompts for it, at most once. */
  readonly password: () => Promise<string>;
}

/** A `[[fence]]` table without its agent. */
export interface Device {
  readonly name: string;
  readonly params: Readonly<Record<string, string>>;
  /** The agent's name for each target. Null if the device needs none. */
  readonly plugs: Readonly<Record<NodeName, string | null>>;
  readonly from: readonly RootShellHost[];
}

export interface Findings {
  readonly devices: readonly Device[];
  /** Lines for the plan. */
  readonly notes: readonly string[];
  readonly steps?: readonly ProcedureStep[];
}

export interface Method {
  readonly agent: string;
  /** The value of `--fencing`, with capitals for the parts to replace. */
  readonly form: string;
  /** Matches the value after the method's name. Its groups are the fields of `Endpoint`. */
  readonly syntax: RegExp;
  readonly title: string;
  /** The programs that a node needs, each with its package on RHEL, if any, and on Debian. */
  readonly programs: Readonly<Record<string, readonly [rhel: string | null, debian: string]>>;
  /** Matches the description of a host that the method fits; see `advice.ts`. */
  readonly fits: RegExp;
  /** The seconds in which the device cuts the power, and by which a fence race must be won. */
  readonly raceSeconds: number;
  /** Aborts unless it finds a device for every node. It changes nothing. */
  readonly find: (survey: Survey) => Promise<Findings>;
}

/** The password stays out of cluster.toml, which the nodes send to each other and hb prints. */
export const PASSWORD_FILE = "/etc/hb/fence-password";

export const PASSWORD_PARAMS = { password_script: `cat ${PASSWORD_FILE}` } as const;

/** Begins a script whose first line of input is the password. Only root reads its environment. */
export const READ_PASSWORD = "IFS= read -r HB_PASSWORD; export HB_PASSWORD; ";

export const loginParams = ({ user, host, port }: Endpoint): Device["params"] => ({
  ip: host,
  ...port === undefined ? {} : { ipport: port },
  username: user,
});

export const lastLine = (output: string): string => output.trim().split("\n").at(-1)!.trim();
