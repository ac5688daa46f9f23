/** Explains the certificate errors of the runtime's TLS library, which is stricter than curl. */

const EXPLANATIONS: readonly (readonly [RegExp, string])[] = [
  // `UnsupportedCertVersion` means an X.509 version 1 certificate, which cannot have a
  // subjectAltName.
  [
    /not valid for any names|UnsupportedCertVersion/,
    "the certificate has no subjectAltName, and hb ignores the common name; reissue it",
  ],
  [/CaUsedAsEndEntity/, "the server's certificate is marked as a CA; reissue it with CA:FALSE"],
];

/** Returns an explanation of a known TLS certificate error, or else the message unchanged. */
export const describeTlsProblem = (message: string): string =>
  EXPLANATIONS.find(([pattern]) => pattern.test(message))?.[1] ?? message;
