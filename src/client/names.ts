/**
 * Second names of fields in responses. The protocol writes `ID`, `TTL` and `peerURLs`, and the rest of this client writes `id`,
 * `ttlSeconds` and `peerUrls`. Without types, the wrong one gives undefined, and a `put` with `{ lease: undefined }` attaches no
 * lease. So both can be read.
 */
import type { AlarmMember, LeaseStatus, Member } from "../gen/etcdserver.js";
import type { AlarmResponse, LeaseLeasesResponse, MemberAddResponse } from "./responses.js";

export interface LeaseNames {
  /** Same as `ID`. */
  readonly id: bigint;
  /** Same as `TTL`, as a number. */
  readonly ttlSeconds: number;
}

export interface MemberNames {
  /** Same as `ID`. */
  readonly id: bigint;
  /** Same as `peerURLs`. */
  readonly peerUrls: string[];
  /** Same as `clientURLs`. */
  readonly clientUrls: string[];
}

export interface AlarmNames {
  /** Same as `memberID`. */
  readonly memberId: bigint;
}

export type NamedLeases = Omit<LeaseLeasesResponse, "leases"> & {
  leases: (LeaseStatus & Pick<LeaseNames, "id">)[];
};
export type NamedAlarms = Omit<AlarmResponse, "alarms"> & { alarms: (AlarmMember & AlarmNames)[] };
export type NamedMembers<Response> = Omit<Response, "members"> & { members: (Member & MemberNames)[] };
export type NamedAddition = Omit<NamedMembers<MemberAddResponse>, "member"> & {
  member: (Member & MemberNames) | undefined;
};

export function namedLease<Lease extends { readonly ID: bigint; readonly TTL: bigint }>(
  lease: Lease,
): Lease & LeaseNames {
  return withNames(lease, { id: () => lease.ID, ttlSeconds: () => Number(lease.TTL) });
}

export function namedLeases(response: LeaseLeasesResponse): NamedLeases {
  return { ...response, leases: response.leases.map((lease) => withNames(lease, { id: () => lease.ID })) };
}

export function namedAlarms(response: AlarmResponse): NamedAlarms {
  const name = (alarm: AlarmMember): AlarmMember & AlarmNames =>
    withNames(alarm, { memberId: () => alarm.memberID });
  return { ...response, alarms: response.alarms.map(name) };
}

export function namedMembers<Response extends { readonly members: Member[] }>(
  response: Response,
): NamedMembers<Response> {
  return { ...response, members: response.members.map(namedMember) };
}

export function namedAddition(response: MemberAddResponse): NamedAddition {
  const { member } = response;
  return { ...namedMembers(response), member: member === undefined ? undefined : namedMember(member) };
}

function namedMember(member: Member): Member & MemberNames {
  return withNames(member, {
    id: () => member.ID,
    peerUrls: () => member.peerURLs,
    clientUrls: () => member.clientURLs,
  });
}

/** The names are not enumerable, so a response that is printed or copied has the fields of the protocol alone. */
export function withNames<Response extends object, Names>(
  response: Response,
  names: { readonly [Name in keyof Names]: () => Names[Name] },
): Response & Names {
  for (const [name, get] of Object.entries(names)) {
    Object.defineProperty(response, name, { get: get as () => unknown, configurable: true });
  }
  return response as Response & Names;
}
