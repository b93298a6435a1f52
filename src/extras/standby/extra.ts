/**
 * Replication between two sites. A standby replicates a primary (replicator.ts, primary.ts) and can replace it (commands.ts). Both are
 * quorate clusters, and each can become the other. transition.ts is the state machine that says what a member does in each role.
 */
import type { Clock } from "../../core/ports/clock.js";
import type { StatusResponse } from "../../gen/etcdserver.js";
import type { Tokens } from "../../net/api/auth/tokens.js";
import type { ServiceMethod } from "../../net/api/service.js";
import { type TroubleKind, withTroubles } from "../../net/api/troubles.js";
import type { Extra, Guest, MemberGround } from "../../server/extra.js";
import { StandbyCommands } from "./commands.js";
import { Conditions } from "./conditions.js";
import { type Forwarding, StandbyDetour } from "./detour.js";
import { DirectorySource } from "./directory-source.js";
import { type StandbyPorts, serverPorts } from "./ports.js";
import { Primary } from "./primary.js";
import { forwardingOf } from "./primary-link.js";
import { PrimaryTokens, tokenUserMethod } from "./primary-tokens.js";
import { Probe } from "./probe.js";
import { Replicator } from "./replicator.js";
import { RoleMachine, type Tasks } from "./role-machine.js";
import { readStandbySettings, standbyFlags } from "./settings.js";
import { ClusterSource, type Remembered, type Source, type SourceSettings } from "./source.js";
import { StandbyStatus, standbyMetrics } from "./status.js";
import { Switchover } from "./switchover.js";
import type { Flag } from "./transition.js";
import { Verification } from "./verification.js";

export const standby: Extra = {
  flags: standbyFlags,
  metrics: standbyMetrics,
  configure: (values) => {
    const settings = readStandbySettings(values);
    return (ground) =>
      standbyGuest(
        settings,
        { ...serverPorts(settings), clock: ground.clock },
        { forwarding: forwardingOf(settings, ground), ttlMs: settings.tokenTtlMs },
      );
  },
};

/** `primarySide`: absent in the simulator, which forwards no calls between sites. */
export function standbyGuest(
  settings: SourceSettings,
  ports: StandbyPorts & { readonly clock: Clock },
  primarySide?: { readonly forwarding: Forwarding; readonly ttlMs: number },
): Guest {
  let parts: Parts | undefined;
  const partsOn = (ground: MemberGround): Parts => {
    if (parts?.member !== ground.member) parts = partsOf(settings, ground, ports);
    return parts;
  };
  const detour = new StandbyDetour(ports.clock, primarySide?.forwarding);
  let ownTokens: Tokens | undefined;
  return {
    detour,
    refusal: () => detour.refusal?.message,
    turned: () => {
      parts?.roles.turned();
      parts?.conditions.check();
    },
    wrapRequests: (requests) => ({
      propose: (field, body, caller) => {
        parts?.member.access.standby.checkOpen(field, body, parts.roles.awaited);
        return requests.propose(field, body, caller);
      },
      linearize: (caller) => requests.linearize(caller),
    }),
    wrapTokens: (own, member) => {
      ownTokens = own;
      if (primarySide === undefined) return own;
      return new PrimaryTokens(primarySide, {
        own,
        member,
        issuer: () => detour.tokenIssuer(),
        clock: ports.clock,
      });
    },
    wrapMethod: (method) =>
      method.path === "/etcdserverpb.Maintenance/Status"
        ? reporting(method, () => parts?.status.troubles() ?? [])
        : method,
    methods: (ground) => {
      const { primary, status, commands } = partsOn(ground);
      return [
        ...primary.methods,
        status.method,
        ...commands.methods,
        tokenUserMethod(ground.member, () => ownTokens),
      ];
    },
    join: (ground) => {
      const joined = partsOn(ground);
      const { roles, status, switchover, conditions, source } = joined;
      detour.follow(ground.member, roles);
      roles.start(tasksOf(joined));
      return {
        refreshMetrics: () => status.showMetrics(ground.registry.with(standbyMetrics)),
        close: async () => {
          roles.stop();
          detour.close();
          switchover.close();
          conditions.close();
          await source.close?.();
        },
      };
    },
  };
}

/** Adds the troubles of replication to etcd's status. */
function reporting(method: ServiceMethod, troubles: () => readonly TroubleKind[]): ServiceMethod {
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
  const { urls } = settings;
  const conditions = new Conditions(ground.clock);
  const source = sourceOf(settings, ground, ports);
  const roles = new RoleMachine({ flag: flagOf(settings), urls }, { ...ground, conditions });
  const common = { ...ground, ...ports, conditions, source, roles };
  const primary = new Primary(common);
  const replicator = new Replicator(common);
  const verification = new Verification({ ...common, urls, hasStandby: () => primary.hasStandby });
  const probe = new Probe(common);
  const status = new StandbyStatus({ ...common, primary, replicator, verification, probe });
  const switchover = new Switchover({ ...common, status, replicator });
  const commands = new StandbyCommands(settings, { ...common, status, replicator, switchover });
  return {
    ...{ member: ground.member, conditions, source, roles },
    ...{ primary, replicator, verification, probe, status, switchover, commands },
  };
}

function tasksOf({ verification, replicator, switchover, probe }: Parts): Tasks {
  return {
    catchUp: (signal) => verification.catchUp(signal),
    join: (signal) => verification.join(signal),
    findSuccessor: (signal) => verification.findSuccessor(signal),
    rejoin: (signal) => verification.rejoin(signal),
    checkFlag: (signal) => verification.checkFlag(signal),
    replicate: (signal) => replicator.run(signal),
    abortSwitchover: (signal) => switchover.abort(signal),
    probe: (signal) => probe.run(signal),
  };
}

function flagOf({ urls: [first] }: SourceSettings): Flag {
  if (first === undefined) return "nothing";
  return first.includes("/") && !first.includes("://") ? "directory" : "urls";
}

function sourceOf(
  settings: SourceSettings,
  { clock, member }: MemberGround,
  { connect }: StandbyPorts,
): Source {
  if (flagOf(settings) === "directory") return new DirectorySource(settings.urls[0]!, clock);
  const remembered = (): Remembered => {
    const { follows, others, histories } = member.access.standby;
    return follows ? { urls: others, history: histories.at(-1)?.id ?? "" } : { urls: [], history: "" };
  };
  return new ClusterSource(settings, { remembered, connect, clock });
}
