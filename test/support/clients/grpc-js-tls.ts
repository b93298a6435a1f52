/** TLS to 127.0.0.1, for grpc-js and for npm's `etcd3`, which is built on it. */
import { readFileSync } from "node:fs";
import type { IOptions } from "etcd3";

/**
 * grpc-js 1.14 sends the address as the server name, which Node.js refuses. With a final dot it passes as a name, and Node.js still
 * checks the certificate for the address.
 */
export function serverName() {
  return { "grpc.ssl_target_name_override": "127.0.0.1." };
}

/** `files` are paths. */
export function etcd3Tls(
  files: Readonly<Record<"ca" | "cert" | "key", string>>,
): Pick<IOptions, "credentials" | "grpcOptions"> {
  return {
    credentials: {
      rootCertificate: readFileSync(files.ca),
      certChain: readFileSync(files.cert),
      privateKey: readFileSync(files.key),
    },
    grpcOptions: serverName(),
  };
}
