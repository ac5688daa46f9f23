/** The validity period of the certificate that an HTTPS health check receives. */
import * as v from "valibot";
import { type Read, WALL_TIME } from "../schema.ts";

export const CERTIFICATE_VALIDITY = v.object({ notBefore: WALL_TIME, notAfter: WALL_TIME });
export interface CertificateValidity extends Read<typeof CERTIFICATE_VALIDITY> {}
