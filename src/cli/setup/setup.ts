/** `hb setup`: creates a cluster on hosts that it reaches by SSH. */
import { guaranteesOf, placeholdersIn } from "../../config/mod.ts";
import { splitBrainProtectionLines } from "../check/check.ts";
import { type Command, DEFAULT_CONFIG_PATH, type ParsedArgs } from "../command.ts";
import { type ExitCode, printUsageError } from "../exit_code.ts";
import { formatAlignedTable } from "../help/help.ts";
import type { CliIo } from "../io.ts";
import { chooseConfig, withRunningDefaultName } from "./choose_config.ts";
import { isUnedited, planCheckCorrection, withChecksum } from "./earlier_attempt.ts";
import { parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import { FENCING_OPTIONS } from "./fencing/options.ts";
import { fitRequest } from "./fit_request.ts";
import { planSetupFromClusterToml } from "./from_file.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { inspectSetupHost } from "./inventory.ts";
import { planLinkTrial, runLinkTrial } from "./link_trial.ts";
import { abortIfVirtualIpsInUse } from "./network.ts";
import { Obstacles } from "./obstacles.ts";
import { abortIfVirtualIpsAreClaimed } from "./other_managers.ts";
import {
  printTables,
  PROCEDURE_OPTIONS,
  type ProcedurePlan,
  runProcedure,
  showsPlan,
} from "../ssh/procedure.ts";
import {
  groupStepsIntoPhases,
  planHostProvisioning,
  reuseOrGenerateKeysFile,
} from "./provision.ts";
import { protect, requireChosenFencing } from "./protection.ts";
import {
  parseSetupRequest,
  readProtection,
  SERVICE_OPTIONS,
  type SetupRequest,
} from "./request.ts";
import { Rollback } from "./rollback.ts";
import { planService } from "./service_plan.ts";
import { surveyStack } from "./stack/survey.ts";
import { awaitNodesJoined } from "./verify.ts";
import { fetchClusterSnapshotViaHost } from "../ssh/cluster_status.ts";

export const setupCommand: Command = {
  name: "setup",
  operands: "HOST HOST…",
  fewest: 1,
  summary: "Create a cluster with a virtual IP and a service over SSH",
  details:
    "Each HOST is [USER@]HOST or an SSH alias; a user other than root needs sudo. Install the\n" +
    "service first. hb checks the hosts, shows its plan, and then installs, starts and tests\n" +
    "the cluster. It never overwrites one. Repeat the command to resume after a failure.\n\n" +
    "With --disk, which needs --fencing, hb starts the disk, databases, applications, web\n" +
    "server, virtual IP and timers in that order. The port and the check apply to the last\n" +
    "service.\n\n" +
    "hb copies no data. If it is not on a shared disk, choose by where it lives:\n" +
    "  nowhere, or on each node   --stateless     the service runs on every node\n" +
    "  the service replicates it  --replicated    hb moves only the virtual IP\n" +
    "  on a share or elsewhere    --shared-data   the service runs on one node at a time\n\n" +
    "Except with MariaDB and MySQL, --replicated needs --local-data: a move may lose writes.\n\n" +
    "hb opens the ports of --port and --url, or else the service's usual port, and any other\n" +
    "port of the service that is already open on one node.\n\n" +
    "--config also deploys a keys file in the same directory. List one HOST for each node,\n" +
    "including witnesses.",
  examples: [
    {
      args: "node1 node2 --vip 192.168.1.100 --service nginx --stateless",
      purpose: "Cluster nginx",
    },
    {
      args:
        "a b --vip 10.0.0.9 --disk /dev/sdb:/srv --service mariadb --service nginx --fencing scsi",
      purpose: "Cluster an application with its database and disk",
    },
    {
      args: "a b --vip 10.0.0.9 --service mariadb --replicated --fencing manual",
      purpose: "Give a replicating pair one address",
    },
    {
      args: "--config new/cluster.toml node1 node2",
      purpose: "Deploy a converted file or a backup",
    },
  ],
  options: [
    ...SERVICE_OPTIONS,
    { name: "witness", value: "HOST", many: true, help: "An additional host that only votes" },
    {
      name: "name",
      value: "NAME",
      help: "The cluster and group name (default: web for http, else main)",
    },
    { name: "config", value: "FILE", help: "Deploy an existing configuration" },
    { name: "no-start", help: "With --config: prepare the hosts, but stop and start nothing" },
    { name: "test-links", isInternal: true, help: "Exchange datagrams with the listed nodes" },
    ...PROCEDURE_OPTIONS,
  ],
  run: (given, io) => {
    if (given.flags.has("test-links")) return runLinkTrial(given.operands, io);
    const file = given.values.get("config");
    if (file !== undefined) return deployFile(file, given, io);
    if (given.flags.has("no-start")) {
      return printUsageError("setup", "--no-start requires --config", io);
    }
    if (given.operands.length < 2) {
      return printUsageError("setup", "specify at least two hosts", io);
    }
    const request = parseSetupRequest(given);
    if (!request.ok) return printUsageError("setup", request.problem, io);
    const destinations = [...given.operands, ...given.lists.get("witness") ?? []];
    return runProcedure(
      "setup",
      destinations,
      async (connect) => {
        const hosts = await connect();
        return await planSetup(request.value, hosts, hosts[given.operands.length], given, io);
      },
      given,
      io,
    );
  },
};

function deployFile(file: string, given: ParsedArgs, io: CliIo): ExitCode | Promise<ExitCode> {
  const conflict = [...SERVICE_OPTIONS.map(({ name }) => name), "witness", "name"]
    .filter((name) => !["shared-data", "local-data"].includes(name))
    .filter((name) => !FENCING_OPTIONS.some((one) => one.name === name))
    .find((name) => given.values.has(name) || given.flags.has(name));
  if (conflict !== undefined) {
    return printUsageError(
      "setup",
      `--${conflict} cannot be used with --config; edit the file`,
      io,
    );
  }
  const choice = readProtection(given);
  if (!choice.ok) return printUsageError("setup", choice.problem, io);
  return runProcedure(
    "setup",
    given.operands,
    (connect) => planSetupFromClusterToml(file, choice.value, connect, given, io),
    given,
    io,
  );
}

async function planSetup(
  typed: SetupRequest,
  hosts: readonly RootShellHost[],
  witness: RootShellHost | undefined,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const all = await runAllOrAbort(hosts, inspectSetupHost);
  const runners = hosts.filter((host) => host !== witness);
  const obstacles = new Obstacles();
  await obstacles.attempt(() =>
    runAllOrAbort(hosts, (host) => abortIfVirtualIpsAreClaimed(host, [typed.vip]))
  );
  const earlier = all.find(({ configText }) => configText !== null)?.configText;
  const hasStarted = all.some((one) => one.isRunning || one.hasState);
  const named = given.values.has("name")
    ? typed
    : { ...typed, ...withRunningDefaultName(typed, all) };
  const surveyed = await surveyStack(named, runners, obstacles);
  const request =
    await obstacles.attempt(() =>
      fitRequest(surveyed, runners, earlier ? { text: earlier, hasStarted } : null, io)
    ) ?? surveyed;
  const { origin, notes = [], backNetworks, ...draft } = await obstacles.require(() =>
    chooseConfig(request, all, witness, io)
  );
  if (hasStarted) requireChosenFencing(draft.text, request);
  const doubts = obstacles.takeRepairs(draft.doubts ?? []);
  const { text: chosen, notes: protection, steps: fenceTests } = !hasStarted &&
      await obstacles.attempt(() => protect({ ...draft, doubts }, request, hosts, given, io)) ||
    { text: draft.text, notes: [], steps: [] };
  const text = origin === "new" ? withChecksum(chosen) : chosen;
  const config = parseConfigOrAbort(text);
  const keys = await obstacles.require(() => reuseOrGenerateKeysFile(hosts, config.keysFile, io));
  const provisions = await obstacles.require(() =>
    runAllOrAbort(all, async (inventory) => {
      if (inventory === all[0] && !all.some(({ isRunning }) => isRunning)) {
        await abortIfVirtualIpsInUse([request.vip], inventory.host);
      }
      return await planHostProvisioning(inventory, { text, config, keys }, { mayLackPage: true });
    })
  );
  obstacles.abortIfAny();
  // Print cluster.toml only if it was just generated, because an existing file may contain
  // passwords.
  if (origin === "existing") io.print(`Keeping the existing ${DEFAULT_CONFIG_PATH}`);
  else {
    if (showsPlan(given)) io.print(["", `${DEFAULT_CONFIG_PATH}:`]);
    printTables(text, [...notes, ...protection], given, io);
  }
  const [installation = [], ...takeover] = groupStepsIntoPhases(provisions);
  const steps = [
    installation,
    planLinkTrial(all, io, text, backNetworks),
    fenceTests,
    ...takeover,
    origin === "live" ? [planCheckCorrection(hosts[0] as RootShellHost, text)] : [],
  ];
  const isManaged = all.some(({ isRunning }) => isRunning);
  const service = await planService({
    request,
    config,
    nodes: all.filter(({ host }) => host !== witness),
    hosts,
    hasNewCheck: origin !== "existing",
    adoptsFiles: !isManaged && isUnedited(text),
    isManaged,
    hasOtherSteps: steps.flat().length > 0,
    remedy: "repeat the command with --port, --check, --url or --insecure",
    asks: showsPlan(given),
  }, io);
  const rollback = new Rollback(all, provisions, config);
  return {
    phases: [hasStarted ? [] : request.stack?.trials ?? [], service.preparation, ...steps],
    advice: service.advice,
    recover: rollback.run,
    finish: async (timeout) => {
      await awaitNodesJoined(
        hosts.map(({ name }) => name),
        () => fetchClusterSnapshotViaHost(hosts[0] as RootShellHost),
        timeout,
        io,
      );
      rollback.hasJoined = true;
      await service.verify(timeout);
      const promises = guaranteesOf(config);
      const needsVote = hosts.length === 2 &&
        promises.some(({ fault, atMostOne }) => fault === "cut" && !atMostOne);
      const group = config.groups[0]?.name;
      io.print([
        `The cluster ${config.name} is running.`,
        ...splitBrainProtectionLines(promises),
        "",
        "Next, run on a node:",
        ...formatAlignedTable([
          ["hb config", `Show ${DEFAULT_CONFIG_PATH}`],
          ...group === undefined
            ? []
            : [[`hb drill ${group}`, `Test a failover of the group ${group}`] as const],
          ...placeholdersIn(text).slice(0, 1).map(() =>
            [
              "hb help fence add",
              "Add real fence devices, so that a failover needs no administrator",
            ] as const
          ),
          ["hb alert add NAME ADDRESS", "Get a mail when the cluster needs you"],
          ...needsVote
            ? [
              [
                "hb node add HOST --witness",
                "Prevent a split brain in a network partition",
              ] as const,
            ]
            : [],
        ]),
      ]);
      service.printAdvice();
    },
  };
}
