/** What this member does now, and what was slow: `quorate top` and the dashboard ask each member. */

import { inSteps } from "../../base/async/next-turn.js";
import type { DurationCounts } from "../../base/collections/duration-counts.js";
import { quorateCommit } from "../../base/etcd/release.js";
import { quorateVersion } from "../../base/etcd/version.js";
import { residentBytes } from "../../base/resident-bytes.js";
import { LoadDefinition, RecordsDefinition } from "../../gen/quorate.js";
import { processLoop } from "../../loop/process-loop.js";
import { seesClients } from "../../net/api/auth/sees-clients.js";
import { readsKeys } from "../../net/api/call-row.js";
import { wireMember } from "../../net/api/cluster.js";
import { generatedHeader } from "../../net/api/header.js";
import { withRequestListener } from "../../net/api/hear.js";
import { isRouted } from "../../net/api/routing/needs.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import { stuckWatchers } from "../../net/api/watch/watcher.js";
import type { Extension, MemberExtensionContext } from "../../server/extension.js";
import { fallbacks } from "../../server/process/resources.js";
import { BusyNames, nobody } from "./busy-names.js";

const noKeys = () => readsKeys();

export const load: Extension = {
  configure: () => (context) => {
    const busy = new BusyNames(context.clock);
    return {
      wrapMethod: (method) => {
        const { keys = noKeys, path } = method;
        // Calls about the member are mostly those of the reader itself, and keep-alives are too many for a listener.
        if (!isRouted(method) || (method.kind === "bidi" && keys === noKeys)) return method;
        const name = path.slice(path.lastIndexOf(".") + 1);
        return withRequestListener(method, (request, { identity }, { peer }) => {
          if (busy.isCounting) {
            const { read, changed } = keys(request);
            busy.count((read[0] ?? changed[0])?.key, identity, peer, name);
          }
          return undefined;
        });
      },
      methods: (joined) => [memberLoad(busy, joined), slowRequests(joined)],
      close: () => busy.close(),
    };
  },
};

function memberLoad(
  busyNames: BusyNames,
  { member, clock, disk, measured, peerExposure, safeguards, certificates }: MemberExtensionContext,
): ServiceMethod {
  return unary(LoadDefinition, "memberLoad", {
    json: ["member/load"],
    needs: { voter: false, caller: "name", permissions: "none" },
    effect: "read",
    recheck: "never",
    logged: "refusals",
    handle: async (_request, caller, call) => {
      const { sizeBytes, freeBytes } = await disk().catch(() => ({ sizeBytes: 0, freeBytes: 0 }));
      // Not `resultFor`: this answer must not wait for memory.
      const stuck = await inSteps(stuckWatchers(member), () => processLoop.nextStep(call));
      const nowMs = clock.monotonicMs();
      const withClients = seesClients(member, caller);
      const busy = withClients ? busyNames.busiest() : nobody;
      return {
        header: generatedHeader(member),
        release: quorateVersion,
        commit: quorateCommit() ?? "",
        uptimeMs: BigInt(Math.round(process.uptime() * 1_000)),
        processorMs: BigInt(Math.round(processLoop.readings.cpuMs())),
        processorWaitMs: BigInt(Math.round(processLoop.readings.cpuWaitMs())),
        memoryBytes: BigInt(residentBytes()),
        diskBytes: BigInt(sizeBytes),
        diskFreeBytes: BigInt(freeBytes),
        reads: wireCounts(measured.reads),
        writes: wireCounts(measured.writes),
        syncs: wireCounts(measured.syncs),
        syncingMs: BigInt(Math.round(Math.max(0, nowMs - (measured.syncs.beganMs ?? nowMs)))),
        busyPrefixes: [...busy.prefixes],
        busyUsers: [...busy.users],
        busyAddresses: [...busy.addresses],
        busyCalls: { names: [...busy.calls] },
        stuckWatchers: withClients ? stuck : { ...stuck, watchers: [] },
        members: member.cluster.members().map(wireMember),
        joining: { members: member.cluster.joining().map(({ id, ...known }) => ({ member: id, ...known })) },
        peerExposure: (await peerExposure()) ?? "",
        safeguards: safeguards(),
        fallbacks: fallbacks(),
        certificates: await certificates.report({ withClients }),
        brokenLinks: member.cluster.brokenLinks().map((id) => {
          const { relay = 0n, problem } = member.cluster.about(id);
          const { reason = "", isRefusal = false, isTlsFailure = false } = problem ?? {};
          return { member: id, reason, isRefusal, isTlsFailure, relay };
        }),
        clocks: member.cluster.members().flatMap(({ id }) => {
          const aheadMs = member.cluster.about(id).clockAheadMs;
          return aheadMs === undefined ? [] : [{ member: id, aheadMs: BigInt(Math.round(aheadMs)) }];
        }),
      };
    },
  });
}

function slowRequests({ member, measured }: MemberExtensionContext): ServiceMethod {
  return unary(RecordsDefinition, "slowRequests", {
    json: ["slow-requests"],
    needs: { voter: false, caller: "admin", permissions: "stored" },
    effect: "read",
    recheck: "never",
    logged: "refusals",
    handle: async () => ({ header: generatedHeader(member), requests: [...measured.slowest.list()] }),
  });
}

function wireCounts({ counts }: DurationCounts): bigint[] {
  return counts.map(BigInt);
}
