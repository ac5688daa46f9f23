/** The production implementation of the commands' I/O. */
import { writeSync } from "node:fs";
import { readlink, symlink, unlink } from "node:fs/promises";
import process from "node:process";
import { promptSecret } from "@std/cli/prompt-secret";
import {
  buildAgentExecutionEnvironment,
  buildFenceAgentPathsAndNames,
  checkSbdLazily,
  isVirtualMachineLazily,
  queryFenceAgentMetadataLazily,
  runAgentMetadataOrValidationLazily,
  runAgentOperationLazily,
  runDaemon,
  runFenceOperationLazily,
  sendControlRequest,
  tryLinksLazily,
} from "../daemon/mod.ts";
import {
  acceptsTcpConnection,
  CHILD_PROCESS_PATH_DIRS,
  collectHostFacts,
  compareWithFileOnDisk,
  createEditableTempFile,
  describeReadError,
  detectTerminal,
  diagnoseExecFailure,
  fetchUrlAsText,
  findProcessTreeLazily,
  hostname,
  installFileAtomically,
  isUpgradePending,
  leaveDirectory,
  listDirectoryNames,
  openRootShell,
  readTextFileWithLossyDecoding,
  readTextOrBzip2,
  runHostUtilityLazily,
  writeFileDurably,
  writeFilesAtomically,
} from "../host/mod.ts";
import { ok, refuse } from "../base/mod.ts";
import { asNodeName } from "../model/mod.ts";
import { ExitCode } from "./exit_code.ts";
import type { UnescapedCliIo } from "./io.ts";

export const productionCliIo: UnescapedCliIo = {
  print,
  printError,
  isTerminal: detectTerminal().columns !== null,
  colour: detectTerminal().color,
  calledAs: process.argv0.split("/").at(-1) ?? "",
  program: process.argv0,
  runtime: `deno ${process.versions["deno"]}, v8 ${process.versions.v8}`,
  onStray: (report) => {
    globalThis.addEventListener(
      "unhandledrejection",
      (event) => process.exit(report(event.reason)),
    );
    globalThis.addEventListener("error", (event) => process.exit(report(event.error)));
  },
  environment: (name) => process.env[name],
  hostname,
  now: () => performance.now(),
  wallClock: () => Math.floor(Date.now() / 1000),
  pause: (length) => new Promise((resolve) => setTimeout(resolve, length)),
  randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
  readFile: readTextOrBzip2,
  readOldFile: readTextFileWithLossyDecoding,
  namesIn: listDirectoryNames,
  writeFiles: (directory, files, replace) =>
    writeFilesAtomically(directory, files, replace).then(() => null, (error) => ({
      why: whyNotWritten(error),
      exists: error.code === "EEXIST",
    })),
  whatIsInPlace: (file) =>
    compareWithFileOnDisk(file).then(ok, (error) => refuse(describeReadError(error))),
  putInPlace: (file) => installFileAtomically(file).then(() => null, whyNotWritten),
  removeFile: (path) => unlink(path).then(() => null, whyNotWritten),
  readLink: (path) => readlink(path).catch(() => null),
  createLink: (target, path) => symlink(target, path).then(() => null, whyNotWritten),
  writeBytes: (path, bytes) => {
    const [, directory = ".", name = path] = /^(.*)\/([^/]*)$/s.exec(path) ?? [];
    return writeFileDurably(directory || "/", name, bytes).then(() => null, whyNotWritten);
  },
  runTool: (argv, keptBytes) => runHostUtilityLazily(argv, undefined, keptBytes),
  createDraft: createEditableTempFile,
  openRootShell,
  getText: (url) => fetchUrlAsText(url, 5000),
  // The 500 ms timeout expires before TCP retransmits a lost SYN, which happens after 1 s. A lost
  // SYN therefore counts as a failed connection attempt.
  answersOn: (address, port) => acceptsTcpConnection(address, port, 500),
  confirm: (question) => process.stdin.isTTY ? globalThis.confirm(question) : null,
  promptSecret: (question) => process.stdin.isTTY ? promptSecret(question, { mask: "" }) : null,
  onInterrupt: (act) => {
    process.on("SIGINT", act);
    return () => void process.off("SIGINT", act);
  },
  hostFacts: collectHostFacts,
  isUpgradePending,
  leaveDirectory,
  request: sendControlRequest,
  runDaemon,
  agentHost: (node) => buildAgentExecutionEnvironment("test", node, null),
  runOperation: runAgentOperationLazily,
  findProcesses: findProcessTreeLazily,
  queryAgent: runAgentMetadataOrValidationLazily,
  whyNotRun: async (file) =>
    (await diagnoseExecFailure(file, CHILD_PROCESS_PATH_DIRS.join(":")))?.why ?? null,
  queryFenceMetadata: (name, timeout) =>
    queryFenceAgentMetadataLazily(
      name,
      buildFenceAgentPathsAndNames("test", asNodeName(hostname())),
      timeout,
    ),
  checkSbd: checkSbdLazily,
  isVirtualMachine: isVirtualMachineLazily,
  tryLinks: tryLinksLazily,
  runFence: (operation, cluster) =>
    runFenceOperationLazily(
      operation,
      buildFenceAgentPathsAndNames(cluster, asNodeName(hostname())),
    ),
};

/** Shortens common write errors, whose messages would name internal temporary files. */
function whyNotWritten(error: unknown): string {
  const { code, message } = error as Error & { code?: string };
  if (code === "EEXIST") return "the files already exist";
  return code === "EACCES" || code === "EPERM" ? "permission denied" : message;
}

/**
 * Writes a line to standard output, and exits if the write fails. This lets `hb keygen > FILE`
 * report a full disk. With console.log, which ignores a closed pipe, `hb status --watch | head`
 * would never end.
 */
function print(text: string): void {
  const bytes = new TextEncoder().encode(`${text}\n`);
  try {
    for (let at = 0; at < bytes.length;) at += writeSync(process.stdout.fd, bytes.subarray(at));
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    if (code !== "EPIPE") console.error(`Cannot write to standard output: ${message}`);
    process.exit(ExitCode.couldNot);
  }
}

/** ssh inherits standard error and makes it non-blocking, so console.error throws if it is full. */
function printError(text: string): void {
  const bytes = new TextEncoder().encode(`${text}\n`);
  for (let at = 0; at < bytes.length;) {
    try {
      // A pipe accepts a piece of this size completely or not at all, so a retry repeats nothing.
      at += writeSync(STDERR, bytes.subarray(at, at + PIPE_BUF));
    } catch (error) {
      const { name, code } = error as Error & { code?: string };
      if (name !== "WouldBlock" && code !== "EAGAIN") return;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
  }
}

const STDERR = 2;
const PIPE_BUF = 4096;
