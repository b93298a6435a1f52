/**
 * A second place: this cluster follows another one and can take its place (follower.ts), or it has such a standby (first-cluster.ts).
 * Both are members of quorate, and each can become the other.
 */
import { gauge } from "../../base/etcd/metric-catalogue.js";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import type { Standby } from "../../core/apply/standby.js";
import type { Clock } from "../../core/ports/clock.js";
import type { StatusResponse } from "../../gen/etcdserver.js";
import type { ServiceMethod } from "../../net/api/service.js";
import { type TroubleKind, withTroubles } from "../../net/api/troubles.js";
import type { Extra, Guest, MemberGround } from "../../server/extra.js";
import { CallGuard } from "./call-guard.js";
import { StandbyControl } from "./control.js";
import { DirectorySource } from "./directory-source.js";
import { FirstCluster } from "./first-cluster.js";
import { Follower } from "./follower.js";
import { standbyLimits } from "./limits.js";
import { Opening } from "./opening.js";
import { type StandbyPorts, serverPorts } from "./ports.js";
import { Rivals } from "./rivals.js";
import { readStandbySettings, standbyFlags } from "./settings.js";
import { ClusterSource, type Remembered, type Source, type SourceSettings } from "./source.js";

const metrics = {
  quorate_standby_age_seconds: gauge("Age of the state of this standby; 0 if it follows no other cluster"),
  quorate_standby_behind_revisions: gauge("Revisions that this standby lacks, as far as its leader knows"),
  quorate_standby_readers: gauge("Standbys that read from this member"),
};

/** Streams end so long after the cluster has handed over, at most. */
const guardLookMs = 50;

export const standby: Extra = {
  flags: standbyFlags,
  metrics,
  configure: (values) => {
    const settings = readStandbySettings(values);
    return ({ clock }) => standbyGuest(settings, { ...serverPorts(settings), clock });
  },
};

export function standbyGuest(
  settings: SourceSettings,
  ports: StandbyPorts & { readonly clock: Clock },
): Guest {
  let parts: Parts | undefined;
  const partsOn = (ground: MemberGround): Parts => {
    if (parts?.member !== ground.member) parts = partsOf(settings, ground, ports);
    return parts;
  };
  const state = (): Standby | undefined => parts?.member.access.standby;
  const guard = new CallGuard({
    clock: ports.clock,
    standby: state,
    awaited: () => parts?.opening.awaited,
    // Files may come as rarely as somebody copies them.
    silentMsMax: isDirectory(settings) ? Number.POSITIVE_INFINITY : standbyLimits.firstSilentMsMax,
  });
  return {
    refusal: () => guard.refusal?.message,
    wrapRequests: (requests) => guard.wrapRequests(requests),
    wrapMethod: (method, member) =>
      method.path === "/etcdserverpb.Maintenance/Status"
        ? saying(method, () => parts?.control.troubles() ?? [])
        : guard.wrapMethod(method, member),
    methods: (ground) => {
      const { first, control } = partsOn(ground);
      return [...first.methods, ...control.methods];
    },
    join: (ground) => {
      const { first, control, follower, opening, rivals, source } = partsOn(ground);
      const tasks = [first, follower, opening, rivals];
      for (const task of tasks) void task.run();
      const stopLooks = ground.clock.every(guardLookMs, () => guard.look());
      return {
        refreshMetrics: () => showMetrics(ground.registry.with(metrics), { first, control }),
        close: async () => {
          stopLooks();
          for (const part of [...tasks, control]) part.close();
          await source.close?.();
        },
      };
    },
  };
}

/** Each status says how old a standby is. */
function saying(method: ServiceMethod, troubles: () => readonly TroubleKind[]): ServiceMethod {
  if (method.kind !== "unary") return method;
  return {
    ...method,
    handle: async (...call: Parameters<typeof method.handle>) => {
      const response = (await method.handle(...call)) as StatusResponse;
      return withTroubles(response, troubles());
    },
  };
}

type Parts = ReturnType<typeof partsOf>;

function partsOf(settings: SourceSettings, ground: MemberGround, ports: StandbyPorts) {
  const common = { ...ground, ...ports };
  const first = new FirstCluster(ground);
  const source = sourceOf(settings, ground, ports);
  const follower = new Follower({ ...common, source });
  const rivals = new Rivals(common);
  const opening = new Opening({ ...common, rivals, source, urls: settings.urls });
  const control = new StandbyControl({ ...common, first, follower, opening, rivals, source });
  return { member: ground.member, first, source, follower, rivals, opening, control };
}

function isDirectory({ urls: [first = ""] }: SourceSettings): boolean {
  return first.includes("/") && !first.includes("://");
}

function sourceOf(
  settings: SourceSettings,
  { clock, member }: MemberGround,
  { connect }: StandbyPorts,
): Source {
  if (isDirectory(settings)) return new DirectorySource(settings.urls[0]!, clock);
  const remembered = (): Remembered => {
    const { follows, others, histories } = member.access.standby;
    return follows ? { urls: others, history: histories.at(-1)?.id ?? "" } : { urls: [], history: "" };
  };
  return new ClusterSource(settings, { remembered, connect, clock });
}

function showMetrics(
  shown: MetricRegistry<typeof metrics>,
  { first, control }: Pick<Parts, "first" | "control">,
): void {
  const { ageMs, behind } = control.lag();
  shown.gauge("quorate_standby_age_seconds").set(ageMs / 1_000);
  shown.gauge("quorate_standby_behind_revisions").set(behind);
  shown.gauge("quorate_standby_readers").set(first.standbys().length);
}
