import type { TlsPolicy } from "../../../src/server/flags/config-parts.js";

/** The policy of a member without TLS flags. */
export const policy: TlsPolicy = {
  minVersion: "TLSv1.2",
  maxVersion: undefined,
  ciphers: [],
  selfSignedValidityYears: 1,
};
