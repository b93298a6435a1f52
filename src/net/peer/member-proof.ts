/**
 * Proves that a caller at the peer port is the member that it names: it has the private key of the server at that member's peer URL,
 * which is the server that gets the Raft log, or the key that this server names as its own for calls (--peer-client-cert-file).
 *
 * Nothing in the certificate itself can prove that. Users may have theirs from the same CA, with the same names and addresses.
 *
 * Members that share a key can pass for each other. Nobody has a proof over plaintext or with --peer-auto-tls, which verify no
 * certificate.
 */
import type { X509Certificate } from "node:crypto";
import type { MemberId } from "../../base/brand.js";
import { emptyBytes, equalBytes } from "../../base/bytes.js";
import { CallerKeyResponse, PeersDefinition } from "../../gen/peer.js";
import { pathOf } from "../../http2/grpc/generated-codec.js";
import type { UnaryMethod } from "../../http2/rpc.js";
import { scaledWaitMs, type Timers } from "../../member/settings.js";
import { connectToAny, peerRpcMethod } from "./ask.js";
import type { ConnectPeer } from "./lane.js";

/** The timeout for the connection, and again for the answer, ms, before `scaledWaitMs`. */
const keyAnswerMs = 1_000;

interface MemberProofDeps {
  readonly timers: Timers;
  /** The URLs come from the membership, never from the caller. */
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

  private async check(caller: X509Certificate, id: MemberId): Promise<boolean> {
    const { urlsOf, certificateAt } = this.deps;
    const urls = urlsOf(id);
    const hasKey = (): boolean => urls.some((url) => certificateAt(url)?.publicKey.equals(caller.publicKey));
    if (hasKey()) return true;
    // The new connection also shows a key that the member has got since the last one.
    const named = await connectToAny(urls, (url) => this.callerKeyAt(url)).catch(() => emptyBytes);
    return hasKey() || equalBytes(named, keyOf(caller));
  }

  /** Rejects if the server is not verified, or runs etcd. */
  private async callerKeyAt(url: string): Promise<Uint8Array> {
    const timeoutMs = scaledWaitMs(keyAnswerMs, this.deps.timers);
    const channel = await this.deps.connect(url, timeoutMs);
    try {
      if (this.deps.certificateAt(url) === undefined) throw new Error(`the server at ${url} is not verified`);
      const answer = await channel.unary(callerKeyPath, emptyBytes, { timeoutMs, metadata: {} });
      return CallerKeyResponse.decode(answer).key;
    } finally {
      channel.close();
    }
  }
}

const callerKeyPath = pathOf(PeersDefinition, "callerKey");

function keyOf({ publicKey }: X509Certificate): Buffer {
  return publicKey.export({ type: "spki", format: "der" });
}

/** Anybody may call it: a public key is no secret. */
export function callerKeyMethod(
  own: () => Promise<X509Certificate | undefined>,
): UnaryMethod<Uint8Array, Uint8Array> {
  return peerRpcMethod(callerKeyPath, async () => {
    const certificate = await own();
    return CallerKeyResponse.encode({ key: certificate ? keyOf(certificate) : emptyBytes }).finish();
  });
}
