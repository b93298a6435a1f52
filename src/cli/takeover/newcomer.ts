/**
 * What a new member says about itself on its peer port. The cluster does not know its name and its client URLs before it has all data,
 * which takes minutes for gigabytes.
 */
import { bytesText } from "../../base/text/quantities.js";
import { connectOptions, prepareTls } from "../../client/connection/tls-settings.js";
import { singleRequest } from "../../http2/tls/client-tls.js";
import { exchange } from "../../net/etcd-peer/exchange.js";
import { etcdPaths } from "../../net/etcd-peer/protocol.js";
import { certifiedName, parseServerUrl, socketAddress, usesTls } from "../../server/flags/urls.js";
import type { Session } from "../session.js";
import type { JoiningMember } from "./next-step.js";

interface JoinProgress {
  /** The bytes that the member has received or stores; undefined for etcd, which does not report them. */
  readonly bytes: number | undefined;
}

const usualAnswerMs = 1_000;

/** Undefined if the member does not run, or if its peer port does not accept the certificate of the command line. */
export async function fetchJoinProgress(
  { peerUrls }: JoiningMember,
  session: Pick<Session, "tls" | "answerMs">,
): Promise<JoinProgress | undefined> {
  const request = { method: "GET", path: etcdPaths.version, headers: {} } as const;
  const prepared = prepareTls(session.tls ?? {});
  const answerMs = session.answerMs(usualAnswerMs);
  for (const url of peerUrls) {
    try {
      const to = parseServerUrl(url);
      const secure = usesTls(to) ? connectOptions(prepared, certifiedName(to)) : undefined;
      const answer = await exchange(
        () => singleRequest(socketAddress(to), secure, { ...request, timeout: answerMs }),
        url,
        { ...request, body: new Uint8Array(0), timeoutMs: answerMs },
      );
      const { storedBytes } = JSON.parse(answer.body.toString()) as { readonly storedBytes?: number };
      return { bytes: storedBytes };
    } catch {
      // Its other URL may answer.
    }
  }
  return undefined;
}

/** Time between two lines about the same transfer. */
const lineMs = 5_000;

/** How much of the data a new member has, and how long the rest takes. */
export class Transfer {
  private first: { readonly bytes: number; readonly atMs: number } | undefined;
  private saidMs = Number.NEGATIVE_INFINITY;
  private mostBytes = 0;

  constructor(private readonly name: string) {}

  /** The next line; undefined if it is too early for one. `totalBytes`: size of the data at the other members. */
  line({ bytes }: JoinProgress, totalBytes: number, nowMs: number): string | undefined {
    if (nowMs - this.saidMs < lineMs) return undefined;
    this.saidMs = nowMs;
    if (bytes === undefined) return `${this.name} runs and receives the data.`;
    // Its own store is smaller than what an etcd member sent.
    if (bytes < this.mostBytes) return `${this.name} has the data, and catches up with the others.`;
    this.mostBytes = bytes;
    this.first ??= { bytes, atMs: nowMs };
    const has = `${this.name} receives the data: ${bytesText(bytes)} of ${bytesText(totalBytes)}`;
    if (bytes >= totalBytes) return `${this.name} has received the data, and stores it.`;
    const perSecond = ((bytes - this.first.bytes) * 1_000) / (nowMs - this.first.atMs);
    if (!(perSecond > 0)) return `${has}.`;
    const leftSeconds = Math.ceil((totalBytes - bytes) / perSecond);
    return `${has}, ${bytesText(perSecond)}/s, ${leftSeconds} s left.`;
  }
}
