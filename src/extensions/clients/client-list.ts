/** Describes the connections of a member, in steps: there may be tens of thousands. */

import type { Steps } from "../../base/async/steps.js";
import { clientIdText } from "../../base/client-id.js";
import { limits } from "../../base/limits.js";
import { pause } from "../../base/timers.js";
import { ClientListResponse, type ConnectedClient, type SlowWatch } from "../../gen/quorate.js";
import type { ClientConnection } from "../../http2/server/client-connections.js";
import type { Member } from "../../member/contract.js";
import { generatedHeader } from "../../net/api/header.js";
import { leaseHoldersOf } from "../../net/api/lease/lease-holders.js";
import { type LongCall, resultFor } from "../../net/api/long-work.js";
import { watchersOf } from "../../net/api/watch/watcher.js";
import type { MemberExtensionContext } from "../../server/extension.js";
import { datedCertificate } from "../../server/tls/expiry.js";
import { clientLimits } from "./limits.js";

interface WatchSummary {
  watches: number;
  slowestWatch: SlowWatch | undefined;
}

/** Returns the parts of an encoded ClientListResponse. Watches and leases are counted while the rate is measured. */
export async function listClients(
  call: LongCall,
  { member, connections }: MemberExtensionContext,
): Promise<readonly Uint8Array[]> {
  const startedMs = performance.now();
  const readings = connections.list().map((connection) => ({ connection, calls: connection.calls }));
  const [watches, leases] = await Promise.all([
    resultFor(call, watchesByConnection(member)),
    resultFor(call, leaseHoldersOf(member.leases).counts()),
    pause(clientLimits.rateMeasuredMs),
  ]);
  const describe = ({ connection, calls }: (typeof readings)[number]): ConnectedClient => {
    const { number, identity } = connection;
    const nowMs = performance.now();
    return {
      id: clientIdText({ member: member.memberId, number }),
      address: connection.peer,
      protocol: connection.protocol,
      user: connection.user ?? "",
      certificate: identity.certificate && {
        name: identity.commonName ?? "",
        endMs: datedCertificate(identity.certificate).endMs,
      },
      ageMs: Math.round(nowMs - connection.openedMs),
      calls: connection.calls,
      callsPerSecond: (1_000 * (connection.calls - calls)) / (nowMs - startedMs),
      leases: leases.get(number) ?? 0,
      watches: 0,
      ...watches.get(connection),
    };
  };
  // Encoded messages that follow each other are one message.
  function* encode(): Steps<Uint8Array[]> {
    const parts = [ClientListResponse.encode({ header: generatedHeader(member), clients: [] }).finish()];
    for (let at = 0; at < readings.length; at += clientLimits.clientsPerStep) {
      const clients = readings.slice(at, at + clientLimits.clientsPerStep).map(describe);
      parts.push(ClientListResponse.encode({ header: undefined, clients }).finish());
      yield;
    }
    return parts;
  }
  return resultFor(call, encode());
}

function* watchesByConnection(member: Member): Steps<ReadonlyMap<ClientConnection, WatchSummary>> {
  const summaries = new Map<ClientConnection, WatchSummary>();
  for (const [at, watcher] of watchersOf(member).entries()) {
    const { connection } = watcher.deps.call;
    // A forwarded stream has its connection at another member.
    if (connection === undefined) continue;
    const summary = summaries.getOrInsert(connection, { watches: 0, slowestWatch: undefined });
    summary.watches += watcher.stream.watches.size;
    const slowest = yield* watcher.slowestWatch();
    if (slowest !== undefined && isSlower(slowest, summary.slowestWatch)) summary.slowestWatch = slowest;
    if ((at + 1) % limits.sliceKeysMax === 0) yield;
  }
  return summaries;
}

/** A stuck watch counts before one that catches up. */
function isSlower(watch: SlowWatch, other: SlowWatch | undefined): boolean {
  if (other === undefined) return true;
  return watch.isStuck === other.isStuck ? watch.revisions > other.revisions : watch.isStuck;
}
