/** The settings of a connection without TLS, and those of one without checks. */

/** Like in etcd, auto TLS disables all certificate checks: no CA signs the certificates of the other members. */
export const noChecks = {
  clientCertFile: "",
  clientKeyFile: "",
  trustedCaFile: "",
  crlFile: "",
  clientCertAuth: false,
  allowedCommonNames: [] as readonly string[],
  allowedHostnames: [] as readonly string[],
};

export const noTls = {
  ...noChecks,
  certFile: "",
  keyFile: "",
  autoTls: false,
  skipClientSanVerification: false,
};
