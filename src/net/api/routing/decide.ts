/** The one decision for each call that this member may be unable to serve: serve, forward or redirect. */

/** What a call needs from the member that serves it. */
export type Need =
  /** This member itself: its status, its health, the list of members. Such a call is never passed on. */
  | "member"
  /** A copy of the store, however old: a serializable read. */
  | "copy"
  /** A copy that receives new writes: a watch. */
  | "updates"
  /** A quorum of this cluster, which may be a standby: a read of users or roles. */
  | "quorum"
  /** A quorum too, but better that of the primary: a login, whose token goes with the writes. */
  | "preferPrimary"
  /** A quorum of the primary: writes, linearizable reads and keep-alives. */
  | "primary";

/** Why this member does not serve some calls. Shutdown, a degraded member and a standby each supply one. */
export interface Obstacle {
  /** The needs that this member cannot meet. */
  readonly blocks: readonly Need[];
  /** Those of `blocks` that it would still serve correctly, but late or less well. */
  readonly tolerates: readonly Need[];
  /** True if a member that can serve them is within reach. */
  readonly canForward: boolean;
}

export interface CallFacts {
  readonly need: Need;
  /** Another member has forwarded the call. */
  readonly isForwarded: boolean;
  /** The call was proposed, or sent to a member that has not answered. It may take effect whatever this member does. */
  readonly mayHaveEffect: boolean;
  /** The client repeats a redirected call, at its next endpoint or here. Other clients would report an error. */
  readonly followsRedirects: boolean;
}

export type Route = "serve" | "forward" | "redirect";

/** For a call that has begun, "serve" means that it stays where it is. */
export function decide(obstacle: Obstacle | undefined, call: CallFacts): Route {
  if (obstacle === undefined || !obstacle.blocks.includes(call.need)) return "serve";
  // A second attempt could apply a write twice.
  if (call.mayHaveEffect) return "serve";
  // One hop at most: two members may each believe that the other one is the healthy one.
  if (obstacle.canForward && !call.isForwarded) return "forward";
  if (!obstacle.tolerates.includes(call.need)) return "redirect";
  // This may be the client's only endpoint, so the call must not fail where waiting could succeed.
  return call.followsRedirects && !call.isForwarded ? "redirect" : "serve";
}

const stalledNeeds: readonly Need[] = ["updates", "quorum", "preferPrimary", "primary"];

/** The obstacle of a degraded member. It still answers serializable reads. */
export function degradedObstacle(canForward: boolean): Obstacle {
  return { blocks: stalledNeeds, tolerates: stalledNeeds, canForward };
}
