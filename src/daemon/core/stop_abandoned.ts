/**
 * Stops the resources that a crashed daemon left running, if no new daemon can adopt them. This
 * works even without keys, a network, a valid cluster.toml or a writable disk.
 */
import { addressesOfVipResources, parseConfig } from "../../config/mod.ts";
import { asNodeName, type ClusterConfig, type NodeName } from "../../model/mod.ts";
import { LeftoverResourceStopper } from "../../engine/node/mod.ts";
import { describeEvent } from "../../views/status/mod.ts";
import { AgentTraitsCache } from "../agent/metadata.ts";
import { AgentRunner } from "../agent/run_agent.ts";
import { setPermitFor } from "../agent/start_guard/permit.ts";
import { DiskOperations } from "../checks/disks/operations.ts";
import { DiskWatch } from "../checks/disks/watch.ts";
import { hostAddressTracker } from "../vip/vip.ts";
import { hostname } from "../../host/facts/host.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { readText } from "../../host/file/text_file.ts";
import { bootId, bootNow, wallNow } from "../../host/system/clock.ts";
import { type Logger, openLogger, printError } from "../log/log.ts";
import { lockStateDirectory } from "../state/own_directory.ts";
import { readPreviousDaemonState, StateDirectoryWriter } from "../state/state.ts";
import {
  buildAgentExecutionEnvironment,
  type DaemonOptions,
  type DaemonPaths,
  mayHostStillRunResources,
} from "./paths.ts";

/**
 * The timing for querying the agents' meta-data, in milliseconds. `wait` is short, because the
 * peers are about to take over the resources. If an agent does not answer in time, hb stops its
 * resources with previously saved timeouts.
 */
const METADATA_TIMING = { wait: 300, repeat: 60_000 } as const;

/**
 * Stops the resources that a crashed daemon left running. Does nothing while another daemon runs.
 * @returns false if managed resources may still be running.
 */
export async function stopResourcesLeftByCrashedDaemon(
  options: DaemonOptions,
  paths: DaemonPaths,
): Promise<boolean> {
  if (!mayHostStillRunResources(paths)) return true;
  const lock = statOrNull(paths.state)?.isDirectory ? lockStateDirectory(paths.state) : null;
  if (lock?.ok === false) return cannotStop(`the state directory ${paths.state} is locked`);
  try {
    if (await mayBeListening(paths.socket)) return cannotStop(`${paths.socket} is in use`);
    return await stopFromSavedState(options, paths);
  } finally {
    lock?.value();
  }
}

function cannotStop(reason: string): false {
  printError(`Resources left unchanged: ${reason}`);
  return false;
}

async function mayBeListening(path: string): Promise<boolean> {
  if (!statOrNull(path)?.isSocket) return false;
  try {
    (await Deno.connect({ transport: "unix", path })).close();
    return true;
  } catch (error) {
    return !(error instanceof Deno.errors.ConnectionRefused);
  }
}

async function stopFromSavedState(options: DaemonOptions, paths: DaemonPaths): Promise<boolean> {
  const { saved, configText } = await readPreviousDaemonState(paths.state, paths.copies);
  const config = parseConfig(configText ?? "", options.config).config ??
    await readConfig(options.config);
  if (config === null) {
    return cannotStop(
      `neither the saved configuration nor ${options.config} is valid. Stop this node's ` +
        "resources manually, because another node may start them",
    );
  }
  const self = asNodeName(options.node ?? hostname());
  const logger = openLogger(config.log, self);
  logger.warning("Stopping all managed resources: the daemon exited and cannot resume monitoring");
  hostAddressTracker.configure(addressesOfVipResources(config.resources), config.links, self);
  const stop = new LeftoverResourceStopper(config, self, saved, bootId(), bootNow());
  await runStops(stop, config, self, paths, logger);
  const isStopped = stop.failed.length === 0;
  if (!isStopped) {
    logger.error(
      `Cannot stop resources: ${stop.failed.join(", ")}. Stop them manually, because another ` +
        "node may start them",
    );
  }
  // The generation 0 is a placeholder, because this code must not change the generation file. The
  // unlock callback does nothing, because the caller holds the directory lock and releases it
  // itself.
  const store = new StateDirectoryWriter(paths.state, 0, () => {}, true, paths.copies);
  const problem = saved && await store.save({ ...saved, resources: stop.saved() });
  if (problem !== null) logger.warning(problem);
  await store.close(isStopped);
  logger.close();
  return isStopped;
}

async function readConfig(path: string): Promise<ClusterConfig | null> {
  const text = await readText(path);
  return text.ok ? parseConfig(text.value, path).config : null;
}

async function runStops(
  stop: LeftoverResourceStopper,
  config: ClusterConfig,
  self: NodeName,
  paths: DaemonPaths,
  logger: Logger,
): Promise<void> {
  const host = buildAgentExecutionEnvironment(config.name, self, paths);
  const done = Promise.withResolvers<void>();
  const watch = new DiskWatch(self, () => config, () => {});
  const disks = new DiskOperations(watch, host, (text) => logger.warning(text));
  const runner = new AgentRunner(
    host,
    (operation, outcome, took) => {
      stop.finished({ operation, outcome, wall: wallNow(), took }, bootNow());
      step();
    },
    undefined,
    ({ level, text }) => logger[level](text),
    undefined,
    {
      around: (operation, run) => {
        setPermitFor(operation.resource, operation.action);
        return disks.around(operation, run);
      },
      after: () => Promise.resolve(),
    },
  );
  const step = (): void => {
    const { effects, isDone } = stop.step(bootNow());
    for (const effect of effects) {
      if (effect.kind === "runAgent") runner.run(effect.operation);
      else if (effect.kind === "cancelAgent") runner.cancel(effect.operation);
      else {
        const { level, text } = describeEvent(effect.event);
        logger[level](text);
      }
    }
    if (isDone) done.resolve();
  };
  step();
  const catalog = new AgentTraitsCache(
    paths.state,
    (agents) => stop.takeAgents(agents, bootNow()),
    (warning) => logger.warning(warning),
    METADATA_TIMING,
  );
  stop.takeAgents(await catalog.load(config.resources, host), bootNow());
  step();
  await done.promise;
  disks.close();
  watch.close();
  await catalog.close();
}
