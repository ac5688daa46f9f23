/** The files that belong to a host rather than to a service, and that hb never deploys. */

/** The operating system's own files, which its packages keep up to date. */
const SYSTEM = /^\/(usr(?!\/local\/)|dev|proc|run|sys)\//;

const TRUST_STORE =
  /^\/etc\/(pki\/ca-trust\/|crypto-policies\/|(pki\/tls|ssl)\/(cert\.pem|certs|certs\/ca-(bundle(\.trust)?|certificates)\.crt)$)/;

export const isHostFile = (path: string): boolean => SYSTEM.test(path) || TRUST_STORE.test(path);
