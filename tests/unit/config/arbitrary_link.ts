/** Generates a valid [[link]] of any kind. */
import fc from "fast-check";
import { asLinkName, type LinkConfig, type NodeName } from "../../../src/model/mod.ts";

export function arbitraryLink(
  index: number,
  nodes: readonly NodeName[],
  udpport: number,
): fc.Arbitrary<LinkConfig> {
  const ports = fc.oneof(fc.constant(udpport), fc.integer({ min: 1, max: 65535 }));
  const addresses = Object.fromEntries(
    nodes.map((node, host) => [node, `10.${index}.7.${host + 1}`]),
  );
  const line = nodes.length < 2 ? [] : ["serial"] as const;
  const kinds = fc.constantFrom("bcast", "ucast", "mcast", ...line);
  const ends = (device: string) =>
    Object.fromEntries(nodes.slice(0, 2).map((node) => [node, device]));
  return fc.tuple(kinds, ports, fc.integer({ min: 1, max: 255 })).map(([kind, port, ttl]) => {
    const base = { name: asLinkName(`${kind}:eth${index}`), interface: `eth${index}`, port };
    switch (kind) {
      case "bcast":
        return { ...base, kind, ...ttl % 2 === 0 && { nodes } };
      case "mcast":
        return { ...base, kind, ttl, group: ttl % 2 === 0 ? "239.1.2.3" : "ff05::694" };
      case "serial":
        return {
          kind,
          name: asLinkName(`serial:tty${index}`),
          devices: ends(`/dev/tty${index}`),
          baud: 9600,
        };
      default:
        return { ...base, kind: "ucast", addresses };
    }
  });
}
