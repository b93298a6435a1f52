import { Histogram } from "../../../src/base/etcd/metrics.js";
import { seededRandom } from "../../../src/base/prng.js";
import { RequestTimes } from "../../../src/core/apply/request-times.js";
import { ampleRoom } from "../../../src/core/ports/disk-headroom.js";
import { LeaderWatch } from "../../../src/member/cluster/leader-watch.js";
import { MemberRequests } from "../../../src/member/requests/requests.js";
import { testLoop } from "../../support/fakes/test-loop.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { defaultTimers, type Parts } from "../fakes.js";

type Options = ConstructorParameters<typeof MemberRequests>[0];

/** The requests of a member with room on its disk and in memory. `parts` must have at least its core, driver and clock. */
export function requestsWith(
  options: Pick<Options, "memberId"> & Partial<Options>,
  parts: object,
): MemberRequests {
  const deps = {
    leaders: new LeaderWatch({ electionMs: 1_000, startedMs: 0 }),
    requestTimes: new RequestTimes(() => new Histogram([])),
    quorumDiskMs: () => 0,
    loop: testLoop(),
    random: seededRandom(1),
    memory: testMemory,
    space: ampleRoom,
    ...parts,
  } as unknown as Parts;
  const usual = {
    ...defaultTimers,
    admissionControl: true,
    requestBytesMax: 10_000,
    requestTimeoutMs: 5_000,
  };
  return new MemberRequests({ ...usual, ...options }, deps);
}
