/** How clients reach a cluster: its addresses, and the certificates and the user that they show to it. */
import type { ConnectOptions } from "../../../src/client/index.js";
import { clientEndpoint, type MemberPlan } from "../processes/cluster.js";
import { readClient } from "./http-get.js";

export type Access = Pick<ConnectOptions, "endpoints" | "learnEndpoints" | "tls" | "auth">;

/** How clients reach these members of one cluster, and no others. */
export function accessTo(members: readonly MemberPlan[]): Access {
  const [{ tls } = {}] = members;
  const files = tls && readClient(tls);
  return {
    endpoints: members.map(clientEndpoint),
    learnEndpoints: false,
    tls: files && { caPem: files.ca, certPem: files.cert, keyPem: files.key },
  };
}

/** True without TLS and users. */
export function isPlain({ tls, auth }: Access): boolean {
  return tls === undefined && auth === undefined;
}

/** What a client shows to the cluster at this moment, for clients that are not ours. "" stands for none. */
export interface Credentials {
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
  readonly user: string;
  readonly password: string;
}

export function credentialsOf({ tls, auth }: Access): Credentials {
  const { caPem, certPem, keyPem } = (typeof tls === "function" ? tls() : tls) ?? {};
  const { user, password } = auth !== undefined && "user" in auth ? auth : { user: "", password: "" };
  const text = (pem: Uint8Array | string | undefined): string =>
    pem === undefined ? "" : Buffer.from(pem).toString();
  const current = typeof password === "function" ? password() : password;
  if (typeof current !== "string") throw new Error("a foreign client needs its password at once");
  return {
    caPem: text(caPem),
    certPem: text(certPem),
    keyPem: text(keyPem),
    user,
    password: current,
  };
}
