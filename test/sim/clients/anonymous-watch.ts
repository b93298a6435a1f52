/** A client without a login, which asks each member for a watch of all keys as soon as that member has started. */

import type { UserChecks } from "../checks/user-checks.js";
import { Violation } from "../checks/violation.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Scheduler } from "../scheduler.js";
import type { Trace } from "../trace.js";
import { nearRoute, StreamCall, type Written } from "./stream-call.js";
import { decodeAnswer, encodeCreate, plainWatch } from "./watch-wire.js";

export function watchAnonymously(
  process: MemberProcess,
  {
    scheduler,
    trace,
    users,
  }: { readonly scheduler: Scheduler; readonly trace: Trace; readonly users: UserChecks },
): void {
  const needsLogin = users.staysEnabled();
  if (!needsLogin()) return;
  const received = ({ bytes }: Written): void => {
    call.leave();
    if (!decodeAnswer(bytes).canceled && needsLogin())
      throw new Violation("anonymous watch", `${process.name} created a watch for a client without a login`);
  };
  const route = nearRoute(scheduler, process);
  const call = new StreamCall(process, { windowBytes: 65_536 }, { route, trace, received, ended: () => {} });
  call.certificateCommonName = undefined;
  call.start((running) => running.services.watch);
  call.send(encodeCreate({ ...plainWatch, key: "\0", rangeEnd: "\0" }, 0, 0));
}
