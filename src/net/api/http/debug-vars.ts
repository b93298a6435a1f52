/** `/debug/vars` in the format of Go's expvar: the variables that apply here, under the names that scripts read. */
import { getHeapStatistics } from "node:v8";
import { residentBytes } from "../../../base/resident-bytes.js";
import { shownCommandLine } from "../../../base/text/shown-arguments.js";
import { onlyGet, respond } from "../../../http2/http/respond.js";
import { openFileLimit } from "../../../http2/server/open-connections.js";
import type { HttpRequest, HttpResponse } from "../../../http2/server/server-contract.js";
import type { Member } from "../../../member/contract.js";

export function debugVarsEndpoint(member: Member, request: HttpRequest, response: HttpResponse): void {
  if (!onlyGet(request, response)) return;
  const { memberId, leader, term, committedIndex, appliedIndex } = member.upkeep.status();
  const { used_heap_size: heapUsed, total_heap_size: heapTotal } = getHeapStatistics();
  const body = {
    cmdline: shownCommandLine(),
    file_descriptor_limit: openFileLimit() ?? 0,
    memstats: { Alloc: heapUsed, HeapAlloc: heapUsed, HeapSys: heapTotal, Sys: residentBytes() },
    "raft.status": {
      id: memberId.toString(16),
      term,
      commit: committedIndex,
      lead: leader.toString(16),
      applied: appliedIndex,
    },
  };
  respond(response, 200, "application/json; charset=utf-8", JSON.stringify(body));
}
