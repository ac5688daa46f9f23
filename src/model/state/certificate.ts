/** The validity period of the certificate that an HTTPS health check receives. */
import * as v from "valibot";
import { type Infer, WALL_TIME } from "../schema.ts";

export const CERTIFICATE_VALIDITY = v.object({ notBefore: WALL_TIME, notAfter: WALL_TIME });
export interface CertificateValidity extends Infer<typeof CERTIFICATE_VALIDITY> {}
