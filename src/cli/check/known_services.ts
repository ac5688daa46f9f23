/** What `hb setup` and `hb check` know about a service from the name of its systemd unit. */

/**
 * - `web`: serves HTTP. It restarts quickly, and loses no data if its stop is cut short.
 * - `proxy`: the same, but for any protocol.
 * - `data`: stores data, so it is never stateless and hb never shortens its stop.
 */
export type ServiceKind = "web" | "proxy" | "data";

export const KNOWN_SERVICES: Readonly<Record<ServiceKind, readonly string[]>> = {
  web: ["nginx", "httpd", "apache2", "lighttpd", "caddy"],
  proxy: ["haproxy"],
  data: [
    ...["postgresql", "mariadb", "mysql", "mysqld", "mongod", "mssql-server", "rabbitmq-server"],
    ...["redis", "redis-server", "valkey", "valkey-server"],
    ...["nfs", "nfs-server", "nfs-kernel-server", "nfs-ganesha", "smb", "smbd"],
  ],
};

/** A unit's name without version, instance and suffix, as in postgresql-16 or mariadb@a.service. */
export const serviceNameOf = (unit: string): string =>
  unit.replace(/(-[\d.]+)?(@.*)?(\.service)?$/, "");

export const serviceKindOf = (unit: string): ServiceKind | undefined =>
  (Object.keys(KNOWN_SERVICES) as ServiceKind[])
    .find((kind) => KNOWN_SERVICES[kind].includes(serviceNameOf(unit)));

/** False for an unknown service, which may store data or start slowly. */
export function isCheapToRestart(unit: string): boolean {
  const kind = serviceKindOf(unit);
  return kind === "web" || kind === "proxy";
}
