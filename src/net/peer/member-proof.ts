/**
 * Proves that a caller at the peer port is the member that it names: it has the private key of the server at that member's peer URL,
 * which is the server that gets the Raft log.
 *
 * Nothing in the certificate itself can prove that. Users may have theirs from the same CA, with the same names and addresses.
 *
 * Members that share a key can pass for each other. Nobody has a proof over plaintext or with --peer-auto-tls, which verify no
 * certificate, nor a member that calls with another key than it serves with.
 */
import type { X509Certificate } from "node:crypto";
import type { MemberId } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { connectToAny } from "./ask.js";
import type { ConnectPeer } from "./lane.js";

export interface MemberProofDeps {
  /** From the membership, never from the caller. */
  readonly urlsOf: (id: MemberId) => readonly string[];
  readonly connect: ConnectPeer;
  /** The verified certificate of the server at `url`, as of the last connection to it. */
  readonly certificateAt: (url: string) => X509Certificate | undefined;
}

export class MemberProof {
  /** Each connection has its own certificate object. So it causes at most one handshake, and keeps its proof after a rotation. */
  private readonly verdicts = new WeakMap<X509Certificate, { id: MemberId; isProved: Promise<boolean> }>();

  constructor(private readonly deps: MemberProofDeps) {}

  /** `certificate`: of the caller's connection. */
  async proves(certificate: X509Certificate | undefined, id: MemberId): Promise<boolean> {
    if (certificate === undefined) return false;
    const verdict = this.verdicts.get(certificate) ?? { id, isProved: this.check(certificate, id) };
    this.verdicts.set(certificate, verdict);
    return verdict.id === id && verdict.isProved;
  }

  private async check({ publicKey }: X509Certificate, id: MemberId): Promise<boolean> {
    const { urlsOf, connect, certificateAt } = this.deps;
    const urls = urlsOf(id);
    const hasKey = (): boolean => urls.some((url) => certificateAt(url)?.publicKey.equals(publicKey));
    if (hasKey()) return true;
    // The member may have a new key since the last connection to it.
    const channel = await connectToAny(urls, (url) => connect(url, limits.forwardConnectMs)).catch(() => {});
    channel?.close();
    return hasKey();
  }
}
