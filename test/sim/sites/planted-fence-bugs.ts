/** Known mistakes of the fence. They change code that all members share, for one run. */

import { Fence, hasReplaced, type SiteState } from "../../../src/extensions/standby/fence.js";
import { standbyLimits } from "../../../src/extensions/standby/limits.js";
import { Probe } from "../../../src/extensions/standby/probe.js";
import { Replicator } from "../../../src/extensions/standby/replicator.js";
import { Risks } from "../../../src/extensions/standby/risks.js";
import { type Methods, replaceMethod, replaceValue } from "../../support/planted/replace-method.js";

const hourMs = 3_600_000;

/** Each returns a function that takes the mistake back. */
export const fenceBugs = {
  /** A primary that returns accepts writes while it asks. */
  "no-wait": () => replaceMethod(Probe.prototype, "ask", () => async () => []),
  /** It waits until its standby answers, however long that takes. */
  "endless-wait": () => replaceValue(standbyLimits, "fenceMsMax", hourMs),
  /** It continues after a freeze as if nothing had happened. */
  "unnoticed-freeze": () => replaceValue(standbyLimits, "frozenMsMax", hourMs),
  /** A site learns only over connections that it has opened. */
  "never-told": () => replaceMethod(Probe.prototype, "tell", () => async () => {}),
  /** A site that has started a timeline since the failover counts as unrelated to its successor. */
  "only-parent-stops": () =>
    learnOnly((other, own) =>
      other.status.histories.some(({ id }) => id === own.status.histories.at(-1)?.id),
    ),
  /** The standby of a third site does not stop the primary that both have replaced. */
  "only-primary-tells": () => learnOnly((other) => other.status.role === "active"),
  /** A primary that cannot ask its standby says nothing. */
  "silent-risk": () => replaceMethod(Risks.prototype, "list", () => () => []),
  /** A restored copy stops the primary that it comes from. */
  "restore-demotes": () =>
    stopAlso(
      (other, own) =>
        other.status.role === "active" &&
        own.status.role === "active" &&
        other.status.histories.at(-2)?.id === own.status.histories.at(-1)?.id,
    ),
  /** A promotion counts although its site is not on the list. */
  "unlisted-demotes": () => stopAlso((other, own) => own.status.role === "active" && hasReplaced(other, own)),
  /** A site that was restored to be a standby stays a primary. */
  "seed-stays": () => learnOnly((_other, own) => !own.status.yields),
  /** `promote --force` starts a timeline like a repair. */
  "force-promotes-nothing": () =>
    replaceMethod(
      Fence.prototype,
      "nextTimelineId",
      (usual) =>
        function (this: FenceParts) {
          const id = usual.call(this) as string;
          return this.deps.own().status.role === "active" ? id.replace(/\d+$/, "0") : id;
        },
    ),
  /** A standby takes whatever its primary has. */
  "standby-never-waits": () => replaceMethod(Replicator.prototype, "heed", () => () => {}),
} as const satisfies Record<string, () => () => void>;

interface FenceParts {
  readonly deps: { own(): SiteState };
}

function stopAlso(stops: (other: SiteState, own: SiteState) => boolean): () => void {
  return replaceMethod(
    Fence.prototype,
    "verdictOn",
    (usual) =>
      function (this: FenceParts, other: SiteState) {
        return stops(other, this.deps.own()) ? "stop" : usual.call(this, other as never);
      } as Methods[string],
  );
}

function learnOnly(isHeard: (other: SiteState, own: SiteState) => boolean): () => void {
  return replaceMethod(
    Fence.prototype,
    "learn",
    (usual) =>
      async function (this: FenceParts, other: SiteState) {
        if (isHeard(other, this.deps.own())) await usual.call(this, other as never);
      } as Methods[string],
  );
}
