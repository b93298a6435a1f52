/** Known mistakes of the fence. They change code that all members share, for one run. */
import { Fence, type SiteState } from "../../../src/replication/standby/fence.js";
import { standbyLimits } from "../../../src/replication/standby/limits.js";
import { Probe } from "../../../src/replication/standby/probe.js";
import { Risks } from "../../../src/replication/standby/risks.js";
import { type Methods, replaceMethod, replaceValue } from "../replace-method.js";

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
} as const satisfies Record<string, () => () => void>;

function learnOnly(isHeard: (other: SiteState, own: SiteState) => boolean): () => void {
  return replaceMethod(
    Fence.prototype,
    "learn",
    (usual) =>
      async function (this: { readonly deps: { own(): SiteState } }, other: SiteState) {
        if (isHeard(other, this.deps.own())) await usual.call(this, other as never);
      } as Methods[string],
  );
}
