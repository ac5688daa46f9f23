/** The system's trusted CA certificates on RHEL and on Debian. */
export const CA_BUNDLES: readonly string[] = [
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/certs/ca-certificates.crt",
];
