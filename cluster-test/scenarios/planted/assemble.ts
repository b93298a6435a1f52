/** Takes the place of src/member/assemble.ts in a build with planted bugs. QUORATE_PLANTED_BUG names the bug. */

import { assembleMember as assemble } from "../../../src/member/assemble.js";
import type { MemberPeers } from "../../../src/member/context.js";
import type { RunningMember } from "../../../src/member/member.js";
import type { MemberPorts } from "../../../src/member/ports.js";
import type { AssembleOptions } from "../../../src/member/settings.js";
import { type ServerBug, serverSabotageOf } from "./bugs.js";

export function assembleMember<Peers extends MemberPeers>(
  options: AssembleOptions,
  ports: MemberPorts<Peers>,
): Promise<RunningMember<Peers>> {
  const sabotage = serverSabotageOf(process.env.QUORATE_PLANTED_BUG as ServerBug);
  const { observer } = ports;
  return assemble(options, {
    ...ports,
    store: sabotage.openedStore(ports.store),
    log: ports.log.then((opened) => ({
      ...opened,
      log: sabotage.log(opened.log),
      recovered: sabotage.recovered(opened.recovered),
    })),
    observer: {
      ...observer,
      restored: (store, state) => {
        sabotage.state(state, options.name);
        return observer.restored(store, state);
      },
      assembled: (parts) => {
        sabotage.core(parts.core);
        sabotage.decisions(parts.decisions);
        sabotage.hub(parts.hub);
        observer.assembled(parts);
      },
    },
  });
}
