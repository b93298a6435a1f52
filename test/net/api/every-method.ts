/** All methods of the API, for tests of what holds for each of them. */
import { Histogram } from "../../../src/base/etcd/metrics.js";
import { RequestTimes } from "../../../src/core/apply/request-times.js";
import type { Member } from "../../../src/member/contract.js";
import { Passwords } from "../../../src/net/api/auth/passwords.js";
import { simpleTokens } from "../../../src/net/api/auth/tokens.js";
import { rpcPaths } from "../../../src/net/api/json/gateway.js";
import { apiMethods } from "../../../src/net/api/methods.js";
import type { ServiceMethod } from "../../../src/net/api/service.js";
import { opener } from "../../../src/server/extension.js";
import { extensions } from "../../../src/server/extensions.js";
import { FlagTable } from "../../../src/server/flags/flag-table.js";
import { MemberSettings } from "../../../src/server/flags/member-settings.js";
import { testContext } from "../../support/fakes/extension-context.js";

const flags = new MemberSettings(new FlagTable(extensions));
const instances = await Promise.all(extensions.map((extension) => opener(extension, flags)(testContext())));

export function everyMethod(member: Member): readonly ServiceMethod[] {
  const ground = testContext();
  const times = new RequestTimes(() => new Histogram([]));
  const hasher = { threads: 1, hash: async () => "" };
  const options = {
    txnOpsMax: 9,
    progressNotifyMs: 1_000,
    fragmentBytes: 1_000,
    ttlSecondsMin: 1,
    stopsOnDefrag: false,
  };
  const deps = {
    ...ground,
    times,
    rangeTimes: times,
    random: () => 0,
    refusal: () => undefined,
    passwords: new Passwords({ cost: 4 }, { hasher, clock: ground.clock }),
    tokens: simpleTokens(member),
  };
  return [
    ...apiMethods(member, options, deps),
    ...instances.flatMap((instance) => instance.methods?.({ ...ground, member }) ?? []),
  ];
}

/** The gRPC method of each path of the JSON API: "/v3/kv/put" → "/etcdserverpb.KV/Put". */
export const everyJsonPath = rpcPaths(everyMethod({} as Member));
