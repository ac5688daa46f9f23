/** The paths of the system's CA bundle on RHEL and on Debian. RHEL 10 has only the first path. */
export const CA_BUNDLES: readonly string[] = [
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/certs/ca-certificates.crt",
];
