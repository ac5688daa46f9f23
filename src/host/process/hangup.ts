/** Lets a command outlive its terminal. */
import process from "node:process";

/** Ignores SIGHUP until the returned function is called. */
export function ignoreHangup(): () => void {
  const ignore = (): void => {};
  process.on("SIGHUP", ignore);
  return () => void process.off("SIGHUP", ignore);
}
