/** Matches a text against a shell pattern, as fnmatch(3) does. */

const PART = /\\.|\[[!^]?\]?[^\]]*\]|./gs;

/** @param isPath true if a wildcard matches neither a slash nor a leading dot, as in a shell. */
export function matchesGlob(pattern: string, text: string, isPath = false): boolean {
  const any = isPath ? "(?:(?<!/)[^/]|[^/.])" : ".";
  const source = pattern.replaceAll(PART, (part) => {
    if (part === "*" || part === "?") return any + (part === "*" ? "*" : "");
    if (part.length > 2) return part.replace(/^\[!/, "[^").replace(/^(\[\^?)\]/, "$1\\]");
    return `\\u{${part.codePointAt(part.startsWith("\\") ? part.length - 1 : 0)?.toString(16)}}`;
  });
  try {
    return new RegExp(`^${source}$`, "su").test(text);
  } catch {
    // A class that only fnmatch knows, such as [[:digit:]].
    return false;
  }
}
