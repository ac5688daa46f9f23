/** Recognizes the certificate that a distribution generates for each host. */
import { X509Certificate } from "node:crypto";

/** Administrators often put the site's real certificate there, so the place proves nothing. */
const STOCK_PLACE = /^\/etc\/(pki\/tls\/certs\/localhost\.crt|ssl\/certs\/ssl-cert-snakeoil\.pem)$/;

export const mayBeGenerated = (path: string): boolean => STOCK_PLACE.test(path);

/** RHEL's sscg signs it with a CA of its own, whose organization is "Unspecified". */
export function isGenerated(path: string, text: string): boolean {
  if (!mayBeGenerated(path)) return false;
  try {
    const { issuer, subject } = new X509Certificate(text);
    return issuer === subject || /\bO=Unspecified\b/.test(issuer);
  } catch {
    return false;
  }
}
