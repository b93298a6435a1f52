/** The Lock service. A name has one holder at a time, in the order of arrival (see lease-keys.ts). */

import { emptyBytes } from "../../../base/bytes.js";
import { oneKey } from "../../../base/collections/key-interval.js";
import { storeError } from "../../../base/etcd/errors.js";
import { RequestField } from "../../../core/apply/raft-request.js";
import { DeleteRangeRequest } from "../../../gen/etcdserver.js";
import { LockDefinition, LockResponse } from "../../../gen/lock.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import { changesKeys } from "../call-row.js";
import { generatedHeader } from "../header.js";
import type { LeaseOptions } from "../lease/lease.js";
import { waitOrForward } from "../routing/queued-calls.js";
import { type ServiceMethod, unary } from "../service.js";
import {
  candidateKey,
  candidates,
  enter,
  entering,
  leaseFor,
  leaveQueue,
  waitUntilFirst,
} from "./lease-keys.js";

export function lockMethods(member: Member, options: LeaseOptions): readonly ServiceMethod[] {
  return [lockMethod(member, options), unlockMethod(member)];
}

function lockMethod(member: Member, options: LeaseOptions): ServiceMethod {
  return unary(LockDefinition, "lock", {
    json: ["lock/lock"],
    ...entering,
    recheck: "request",
    failsAsClient: true,
    handle: async (request, caller, call, renew) => {
      const { name, lease: given } = request;
      const lease = await leaseFor(member, given, options, caller);
      const key = candidateKey(name, lease);
      const entered = await enter(member, { key, value: emptyBytes, lease }, caller);
      const own = { key, createRevision: entered.createRevision };
      const wait = () => waitUntilFirst(member, candidates(name), own, call, sessionExpired);
      const whenFirst = async (): Promise<LockResponse> => {
        const waited = await wait();
        if (waited) {
          // The client's lease may have ended in the meantime: check its key again in the newest state.
          await member.requests.linearize(caller);
          await wait();
        }
        return { header: generatedHeader(member, waited ? undefined : entered.revision), key };
      };
      try {
        const response = await waitOrForward({ call, lease: given }, LockResponse, whenFirst());
        renew(request, caller, call);
        return response;
      } catch (error) {
        // The client does not get the lock, so its key must leave the queue, whatever its permissions are now.
        await leaveQueue(member, key, own.createRevision);
        throw error;
      }
    },
  });
}

function sessionExpired(): Error {
  return new RpcStatus(StatusCode.Unknown, "mutex: session is expired");
}

function unlockMethod(member: Member): ServiceMethod {
  return unary(LockDefinition, "unlock", {
    json: ["lock/unlock"],
    needs: { voter: true, caller: "its keys" },
    keys: ({ key }) => changesKeys(oneKey(key)),
    effect: "write",
    recheck: "never",
    logged: "changes of keys",
    failsAsClient: true,
    checkShape: ({ key }) => {
      if (key.length === 0) throw storeError("EmptyKey");
    },
    handle: async ({ key }, caller) => {
      const body = DeleteRangeRequest.encode({ key, rangeEnd: emptyBytes, prevKv: false }).finish();
      const result = await member.requests.propose(RequestField.DeleteRange, body, caller);
      return { header: generatedHeader(member, result.deleteRange.revision) };
    },
  });
}
