/** Planted bugs about leases, used like those of planted-bugs.ts. Most of them were real bugs of etcd. */

import { encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import type { Countdown, Lease } from "../../../src/core/lease/lease.js";
import type { LeaseCountdowns } from "../../../src/core/lease/lease-countdowns.js";
import type { LeaseTable } from "../../../src/core/lease/lease-table.js";
import type { WaitingKeepAlives } from "../../../src/core/lease/waiting-keep-alives.js";
import type { MemberCore } from "../../../src/core/member/core.js";
import type { LeaderLeases } from "../../../src/core/member/leader-leases.js";
import { replaceMembers } from "./replace-method.js";
import type { Sabotage } from "./sabotage.js";

export const plantedLeaseBugs = [
  "full-time-granted-again",
  "lease-ended-by-old-leader",
  "keep-alive-by-old-leader",
  "keep-alive-after-old-confirmation",
  "keep-alive-after-suspension",
  "keep-alive-before-checkpoint-is-back",
  "lease-kept-by-followers",
  "waiting-keep-alive-holds-nothing",
  "election-within-lease-window",
  "renewal-window-too-long",
  "renewal-drops-extension",
] as const;

/** The members of LeaderLeases that planted bugs replace. Types catch a renamed public method, which would hide a bug. */
interface LeaderLeasesInside extends Pick<LeaderLeases, "adopt" | "isSure" | "renew" | "watchRole"> {
  table: LeaseTable;
  holding: Map<unknown, unknown>;
  stepDown(): void;
}

interface CountdownsInside {
  extendMs: number;
  expired: { readonly lease: Lease }[];
  toClear: Countdown[];
  keepAlives: WaitingKeepAlives;
}

function leaderLeasesOf(core: MemberCore): LeaderLeasesInside {
  return (core as unknown as { readonly leases: LeaderLeasesInside }).leases;
}

/** Patches the lease table of a member, and each new one that a snapshot installs. */
function eachLeaseTable(core: MemberCore, patch: (table: LeaseTable) => void): void {
  const leaderLeases = leaderLeasesOf(core);
  patch(leaderLeases.table);
  const adopt = leaderLeases.adopt.bind(leaderLeases);
  leaderLeases.adopt = (table) => {
    patch(table);
    adopt(table);
  };
}

function countdownsInside(countdowns: LeaseCountdowns): CountdownsInside {
  return countdowns as unknown as CountdownsInside;
}

export const leaseSabotages: Readonly<Record<(typeof plantedLeaseBugs)[number], Partial<Sabotage>>> = {
  /** A new leader ignores the checkpoints (etcd-io/etcd #9888). */
  "full-time-granted-again": {
    core: (core) =>
      eachLeaseTable(core, ({ countdowns }) => {
        const inside = countdownsInside(countdowns);
        replaceMembers(inside, {
          takeOverMs: ({ ttlSeconds }: Lease) => ttlSeconds * 1_000 + inside.extendMs,
        });
      }),
  },

  /** A deposed leader makes the next leader revoke the leases that it considers expired (etcd-io/etcd #15247). */
  "lease-ended-by-old-leader": {
    core: (core) => {
      const leaderLeases = leaderLeasesOf(core);
      const stepDown = leaderLeases.stepDown.bind(leaderLeases);
      const watchRole = leaderLeases.watchRole.bind(leaderLeases);
      let left: readonly Lease[] = [];
      leaderLeases.stepDown = () => {
        left = countdownsInside(leaderLeases.table.countdowns).expired.map(({ lease }) => lease);
        stepDown();
      };
      leaderLeases.watchRole = () => {
        watchRole();
        if (left.length === 0 || core.raft.state.leader === 0n) return;
        core.raft.propose(
          left.map(({ id }) =>
            encodeRaftRequest({
              id: 0n,
              identity: { kind: "user", name: "root", authRevision: 0 },
              field: RequestField.LeaseRevoke,
              body: encodeLeaseId(id),
            }),
          ),
        );
        left = [];
      };
    },
  },

  /** A leader confirms a keep-alive without checking that it is still the leader. */
  "keep-alive-by-old-leader": {
    core: (core) => {
      const leaderLeases = leaderLeasesOf(core);
      const renew = leaderLeases.renew.bind(leaderLeases);
      leaderLeases.renew = (renewal) => {
        const { countdowns } = leaderLeases.table;
        if (countdowns.leading) countdowns.renew(leaderLeases.table.find(renewal.lease), renewal.ticket);
        else renew(renewal);
      };
    },
  },

  /** A leader answers keep-alives for longer after a confirmation than other members wait before they elect another one. */
  "keep-alive-after-old-confirmation": {
    core: (core) => {
      replaceMembers(core.leases, { sureMs: 5_000 });
    },
  },

  /** A leader trusts its last confirmation although its machine was suspended since. */
  "keep-alive-after-suspension": {
    core: (core) => {
      const leaderLeases = leaderLeasesOf(core);
      const isSure = leaderLeases.isSure.bind(leaderLeases);
      leaderLeases.isSure = (nowMs) => isSure(nowMs, 0);
    },
  },

  /** A keep-alive is confirmed while the log still has a shorter time, so the next leader ends the lease too early. */
  "keep-alive-before-checkpoint-is-back": {
    core: (core) =>
      eachLeaseTable(core, (table) => {
        const { countdowns } = table;
        const inside = countdownsInside(countdowns);
        const renew = countdowns.renew.bind(countdowns);
        countdowns.renew = (lease, ticket) => {
          renew(lease, ticket);
          const countdown = lease?.countdown;
          if (lease === undefined || countdown?.clearing?.includes(ticket) !== true) return;
          countdown.clearing = undefined;
          inside.toClear = inside.toClear.filter((other) => other !== countdown);
          inside.keepAlives.answer(ticket, lease.ttlSeconds);
        };
      }),
  },

  /** A lease expires while its keep-alive waits at the leader. */
  "waiting-keep-alive-holds-nothing": {
    core: (core) => {
      const { holding } = leaderLeasesOf(core);
      holding.set = () => holding;
    },
  },

  /** Voters forget a leader that seems dead at once, while it may still renew leases on the strength of their last response. */
  "election-within-lease-window": {
    parts: ({ election }) => {
      replaceMembers(election, {
        get heartbeatAtMs() {
          return Number.NEGATIVE_INFINITY;
        },
        set heartbeatAtMs(_) {},
      });
    },
  },

  /** A distant leader renews on a confirmation that is older than the time which the next leader adds. */
  "renewal-window-too-long": {
    core: ({ leases: { window } }) => {
      const resize = window.resize.bind(window);
      window.resize = (extensionMs) => resize(3 * extensionMs);
    },
  },

  /** A renewal takes away the time that a new leader has added, as in etcd. */
  "renewal-drops-extension": {
    core: (core) =>
      eachLeaseTable(core, ({ countdowns }) => {
        const renewAtOnce = countdowns.renewAtOnce.bind(countdowns);
        countdowns.renewAtOnce = (lease) => {
          const kept = renewAtOnce(lease);
          if (typeof kept === "number")
            Object.assign(lease!.countdown!, { freshMs: kept * 1_000, deadlineMs: 0 });
          return kept;
        };
      }),
  },

  /** Followers never remove a lease that ended. */
  "lease-kept-by-followers": {
    core: (core) =>
      eachLeaseTable(core, (table) => {
        const remove = table.remove.bind(table);
        table.remove = (lease) => {
          if (table.countdowns.leading) remove(lease);
        };
      }),
  },
};
