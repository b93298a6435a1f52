/** The parts of a process that a planted bug can change. */

import type { MemberCore } from "../../../src/core/member/core.js";
import type { WatchHub } from "../../../src/core/mvcc/watch/watch-hub.js";
import type { DurableLog, RecoveredLog } from "../../../src/core/ports/durable-log.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import type { ChangeDecisions } from "../../../src/member/cluster/change-decisions.js";
import type { MemberParts } from "../../../src/member/member.js";
import type { RoutingPolicy } from "../../../src/net/api/routing/policy.js";
import type { ServiceMethod } from "../../../src/net/api/service.js";

/** The parts of a process that a planted bug can change. */
export interface Sabotage {
  openedStore(store: RevisionStore): RevisionStore;
  recovered(recovered: RecoveredLog): RecoveredLog;
  core(core: MemberCore): void;
  log(log: DurableLog): DurableLog;
  hub(hub: WatchHub): void;
  decisions(decisions: ChangeDecisions): void;
  parts(
    parts: Pick<MemberParts, "election" | "requests" | "peers" | "space" | "intake" | "gate" | "watermarks">,
  ): void;
  routing(parts: { policy: RoutingPolicy; rows: readonly ServiceMethod[] }): void;
}
