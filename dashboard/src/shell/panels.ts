/** The pages of the dashboard, in their order. */

import type { ComponentType } from "preact";
import { Clients } from "../clients/clients.js";
import { LeaseList } from "../coordination/lease-list.js";
import { LockList } from "../coordination/lock-list.js";
import { Services } from "../coordination/services.js";
import { HistoryPage } from "../history/history.js";
import { Keys } from "../keys/keys.js";
import { LiveWatch } from "../keys/live-watch.js";
import { Members } from "../members/members.js";
import { Operations } from "../operations/operations.js";
import { Slow } from "../operations/slow.js";
import { SpaceView } from "../operations/space-view.js";
import { Overview } from "../overview/overview.js";
import type { IconName } from "../parts/icon.js";
import { Reboots } from "../reboots/reboots.js";
import { Audit } from "../users/audit.js";
import { Users } from "../users/users.js";
import type { PanelProps } from "./panel-props";

export interface Panel {
  /** Stands in the address, after the "#". */
  readonly id: string;
  readonly title: string;
  /** Opens the page from the keyboard. */
  readonly letter: string;
  readonly icon: IconName;
  /** True if a phone shows the panel in its bottom bar, which has room for four. The others are in its menu. */
  readonly isInBar?: boolean;
  readonly Content: ComponentType<PanelProps>;
}

interface Group {
  readonly title: string;
  readonly panels: readonly Panel[];
}

export const groups: readonly Group[] = [
  {
    title: "Cluster",
    panels: [
      { id: "cluster", title: "Overview", letter: "c", icon: "pulse", isInBar: true, Content: Overview },
      { id: "members", title: "Members", letter: "m", icon: "members", Content: Members },
      { id: "clients", title: "Clients", letter: "i", icon: "plug", Content: Clients },
      { id: "slow", title: "Slow requests", letter: "t", icon: "slow", Content: Slow },
      {
        id: "operations",
        title: "Operations",
        letter: "p",
        icon: "sliders",
        isInBar: true,
        Content: Operations,
      },
    ],
  },
  {
    title: "Data",
    panels: [
      { id: "keys", title: "Keys", letter: "k", icon: "key", isInBar: true, Content: Keys },
      { id: "watch", title: "Watch", letter: "w", icon: "eye", isInBar: true, Content: LiveWatch },
      { id: "history", title: "History", letter: "h", icon: "history", Content: HistoryPage },
      { id: "space", title: "Space", letter: "s", icon: "space", Content: SpaceView },
    ],
  },
  {
    title: "Coordination",
    panels: [
      { id: "leases", title: "Leases", letter: "l", icon: "clock", Content: LeaseList },
      { id: "locks", title: "Locks", letter: "o", icon: "lock", Content: LockList },
      { id: "services", title: "Services", letter: "v", icon: "servers", Content: Services },
      { id: "reboots", title: "Reboots", letter: "r", icon: "restart", Content: Reboots },
    ],
  },
  {
    title: "Access",
    panels: [
      { id: "users", title: "Users", letter: "u", icon: "users", Content: Users },
      { id: "audit", title: "Audit", letter: "a", icon: "audit", Content: Audit },
    ],
  },
];

const panels = groups.flatMap((group) => group.panels);

/** The page that the address names, or the first one. */
export function panelAt(hash: string): Panel {
  const id = hash.slice(1).split("/")[0];
  return panels.find((panel) => panel.id === id) ?? panels[0]!;
}

/** It opened the page "Load", whose charts are on the first page now. */
const loadLetter = "d";

export function panelOfLetter(letter: string): Panel | undefined {
  return letter === loadLetter ? panels[0] : panels.find((panel) => panel.letter === letter);
}
