/** Sample alerts and events. */
import type { AlertConfig } from "../../../src/model/mod.ts";

export const alert = (command: string | null, changes: Partial<AlertConfig> = {}): AlertConfig => ({
  name: "mail",
  command,
  webhook: null,
  headers: {},
  mail: null,
  recipients: [],
  on: ["node"],
  timeout: 10_000,
  ...changes,
});

export const lost = (node: string) =>
  ({ kind: "node", facts: { node, desc: "lost" }, text: `node ${node} is dead` }) as const;

export const onListen = () => {};
