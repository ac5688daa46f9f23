/** The validity period of the certificate that an HTTPS health check receives. */
import * as v from "valibot";
import { type Infer, WALL_CLOCK_TIMESTAMP_SCHEMA } from "../schema.ts";

export const CERTIFICATE_VALIDITY_SCHEMA = v.object({
  notBefore: WALL_CLOCK_TIMESTAMP_SCHEMA,
  notAfter: WALL_CLOCK_TIMESTAMP_SCHEMA,
});
export interface CertificateValidity extends Infer<typeof CERTIFICATE_VALIDITY_SCHEMA> {}
