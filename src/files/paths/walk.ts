/** Follows a path through its directories and symbolic links, as the kernel does. */
import { dirname } from "node:path";

/** A file, directory or link, under a path that passes through no link. */
export interface Component {
  readonly path: string;
  /** As find's `%y`: `f` is a regular file, `d` a directory and `l` a symbolic link. */
  readonly type: string;
  /** Empty unless this is a link. */
  readonly target: string;
}

export interface Walk<C> {
  /** The components that the kernel passes, from `/` to the last one that exists. */
  readonly way: readonly C[];
  /** The links among them, each with the whole path that results from it. */
  readonly links: readonly (readonly [link: C, next: string])[];
  /** The path without links, as from `realpath -m`. */
  readonly real: string;
  /** The component at `real`, or null if it is missing or the links form a loop. */
  readonly end: C | null;
}

/** The kernel's limit on nested symbolic links; see path_resolution(7). */
export const MAX_LINKS = 40;

/** Takes an absolute path. `lookUp` returns null for a missing component. */
export function walk<C extends Component>(
  path: string,
  lookUp: (path: string) => C | null,
): Walk<C> {
  const way: C[] = [];
  const links: [C, string][] = [];
  const names = [".", ...namesOf(path)];
  let real = "/";
  for (let name; (name = names.shift()) !== undefined;) {
    const next = childOf(real, name);
    const component = lookUp(next);
    if (component !== null) way.push(component);
    if (component?.type === "l") {
      if (component.target.startsWith("/")) real = "/";
      names.unshift(...namesOf(component.target));
      links.push([component, names.reduce(childOf, real)]);
    } else real = next;
    if (component === null || links.length > MAX_LINKS) {
      return { way, links, real: names.reduce(childOf, real), end: null };
    }
  }
  return { way, links, real, end: way.at(-1) ?? null };
}

/** `join` would normalize the whole path again, which takes most of a walk's time. */
function childOf(real: string, name: string): string {
  if (name === "." || name === "..") return name === "." ? real : dirname(real);
  return real === "/" ? `/${name}` : `${real}/${name}`;
}

/** Returns `/a` and `/a/b` for `/a/b`. */
export function prefixesOf(path: string): readonly string[] {
  const prefixes: string[] = [];
  for (let end = 0; (end = path.indexOf("/", end + 1)) > 0;) prefixes.push(path.slice(0, end));
  return path === "/" ? [] : [...prefixes, path];
}

const namesOf = (path: string): readonly string[] =>
  path === "/" ? ["."] : path.split("/").filter((name) => name !== "");
