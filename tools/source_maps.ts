/**
 * The source maps of a build. They are in a file beside the executable, which never reads them, so
 * they cost the daemon neither memory nor time.
 */
import { SourceMap, type SourceMapPayload } from "node:module";
import { basename, relative, resolve } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import type { BuildInfo } from "../src/cli/build_info.ts";
import type { Library } from "./libraries.ts";

/** The map of each bundled file, by the file's name. */
export type BundleMaps = Readonly<Record<string, SourceMapPayload>>;

export interface BuildMaps extends BuildInfo {
  /** The version of the embedded runtime. */
  readonly deno: string;
  readonly maps: BundleMaps;
}

export const mapsPathOf = (executable: string): string => `${executable}.maps.json.gz`;

export const writeMaps = (path: string, build: BuildMaps): void =>
  Deno.writeFileSync(path, gzipSync(JSON.stringify(build)));

export const readMaps = (path: string): BuildMaps =>
  JSON.parse(gunzipSync(Deno.readFileSync(path)).toString());

/** Removes the maps from the bundle's directory, and returns them without the build host's paths. */
export function takeMaps(
  bundle: string,
  project: string,
  libraries: readonly Library[],
): BundleMaps {
  const nameOf = (source: string): string => {
    const path = resolve(bundle, decodeURIComponent(source));
    const library = libraries.find(({ localPath }) => path.startsWith(`${localPath}/`));
    if (library !== undefined) return `npm:${library.name}/${relative(library.localPath, path)}`;
    // A library's own map can name a file outside its package.
    return relative(project, path).startsWith("../")
      ? `npm:${basename(path)}`
      : relative(project, path);
  };
  const maps: Record<string, SourceMapPayload> = {};
  for (const name of [...Deno.readDirSync(bundle)].map(({ name }) => name).sort()) {
    if (!name.endsWith(".map")) continue;
    const map: SourceMapPayload = JSON.parse(Deno.readTextFileSync(`${bundle}/${name}`));
    Deno.removeSync(`${bundle}/${name}`);
    maps[basename(name, ".map")] = { ...map, sources: map.sources.map(nameOf), sourcesContent: [] };
  }
  return maps;
}

/** Matches a position in a bundled file, as a stack trace prints it. */
const POSITION = /(?:file:\/\/[^\s()]*\/)?([\w-]+\.js):(\d+):(\d+)/g;

/** Replaces each position in `log` with its source, and lists the positions that have no map. */
export function traceLog(
  log: string,
  maps: BundleMaps,
): { readonly text: string; readonly traced: number; readonly unknown: readonly string[] } {
  const unknown: string[] = [];
  let traced = 0;
  const text = log.replaceAll(POSITION, (position, file: string, line, column) => {
    const map = maps[file];
    const entry = map && new SourceMap(map).findEntry(line - 1, column - 1);
    if (entry === undefined || !("originalSource" in entry)) {
      if (position.startsWith("file:")) unknown.push(position);
      return position;
    }
    traced++;
    return `${entry.originalSource}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
  });
  return { text, traced, unknown };
}
