/** Resolves the names in constraints. */
import type { ResourceRole } from "../../model/mod.ts";
import { indexBy, type Service } from "./terms.ts";

/** The services that a name and a role mean, in the order of their unit. */
export type Resolver = (name: string, role?: ResourceRole | null) => readonly Service[];

export function resolverFor(services: readonly Service[]): Resolver {
  const pairs = services.filter(({ unit }) => !unit.removed).flatMap((service) => {
    const { unit, member } = service;
    const names = new Set([member.id, unit.group?.name ?? unit.name, unit.name]);
    return [...names].map((name: string) => ({ name, service }));
  });
  const named = indexBy(pairs, ({ name }) => name);
  return (name, role) =>
    named(name).map(({ service }) => service)
      .filter(({ roleOf }) => (roleOf !== null) === (role === "promoted"));
}
