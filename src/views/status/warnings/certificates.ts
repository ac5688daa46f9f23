/** Warns before the certificate of an HTTPS health check expires. */
import {
  type CertificateValidity,
  type Condition,
  conditionOf,
  type Millis,
  type WallTime,
} from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";
import { formatElapsedTime } from "../format.ts";
import { healthCheckStatesOnOnlineNodes } from "./health_checks.ts";

const WARNING_PERIOD: Millis = 14 * 24 * 3_600_000;
/**
 * The warning appears only in the last quarter of a certificate's lifetime. ACME clients renew when
 * a third is left, so a short-lived certificate that is renewed on time causes no warning.
 */
const WARNING_PART = 0.25;

const expiresSoon = ({ notBefore, notAfter }: CertificateValidity, now: WallTime): boolean =>
  notAfter - now < Math.min(WARNING_PERIOD, (notAfter - notBefore) * WARNING_PART);

export const warnOfExpiringCertificates = (
  { snapshot, madeAt }: StatusDocument,
): readonly Condition[] =>
  healthCheckStatesOnOnlineNodes(snapshot).flatMap(({ resource, node, name, certificate }) =>
    certificate !== undefined && expiresSoon(certificate, madeAt)
      ? [
        conditionOf(
          "certificate_expiring",
          `Certificate expires soon: ${name} of ${resource} on ${node} has ${
            formatElapsedTime(Math.max(0, certificate.notAfter - madeAt))
          } left, and clients then reject it. Renew it on every node and reload the service`,
          { node, resource },
        ),
      ]
      : []
  );
