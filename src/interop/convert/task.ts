/** The input that all converters share. */
import type { HostFacts } from "../../config/mod.ts";
import type { ConvertedConfigBuilder } from "./draft.ts";
import { baseNameOf, type StatementConversionTracker } from "./statement.ts";

export interface ConverterInputFile {
  /** The file name as messages show it: `ha.cf`, or the path that was given. */
  readonly name: string;
  readonly text: string;
}

export interface ConfigConversionContext {
  /** All input files. Each converter selects the files of its own format. */
  readonly files: readonly ConverterInputFile[];
  readonly draft: ConvertedConfigBuilder;
  readonly account: StatementConversionTracker;
  /** A cryptographically secure source of random bytes for new keys. */
  readonly randomBytes: (count: number) => Uint8Array;
}

/** Facts about the host that hb convert runs on. It may be one of the nodes. */
export type ConverterHostFacts = Pick<
  HostFacts,
  "hostname" | "interfaces" | "fileExists" | "commandPath"
>;

/** Finds an input file by its base name, such as `ha.cf`. */
export const findConverterInputFile = (
  { files }: ConfigConversionContext,
  name: string,
): ConverterInputFile | null => files.find((file) => baseNameOf(file.name) === name) ?? null;
