/** Compares absolute paths without reading the file system. */

/** True if `path` is `root`, or is below it. */
export const isWithin = (path: string, root: string): boolean =>
  `${path}/`.startsWith(`${root.replace(/\/+$/, "")}/`);
