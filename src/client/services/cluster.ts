/** The Cluster service: lists and changes the members of the cluster. */
import { ClusterDefinition } from "../../gen/etcdserver.js";
import { ClusterDefinition as OwnClusterDefinition } from "../../gen/quorate.js";
import type { Connection } from "../connection/connection.js";
import { type NamedAddition, type NamedMembers, namedAddition, namedMembers } from "../names.js";
import type { CallOptions } from "../options.js";
import type {
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
} from "../responses.js";
import { serviceMethod } from "./service-method.js";

const listMethod = serviceMethod(ClusterDefinition, "memberList", "read", namedMembers);
const addMethod = serviceMethod(ClusterDefinition, "memberAdd", "write", namedAddition);
const removeMethod = serviceMethod(ClusterDefinition, "memberRemove", "write", namedMembers);
const updateMethod = serviceMethod(ClusterDefinition, "memberUpdate", "write", namedMembers);
const promoteMethod = serviceMethod(ClusterDefinition, "memberPromote", "write", namedMembers);

// The methods that etcd lacks.
const addPlannedMethod = serviceMethod(OwnClusterDefinition, "memberAddPlanned", "write", namedAddition);
const replaceMethod = serviceMethod(OwnClusterDefinition, "memberReplace", "write", namedAddition);
const repairMethod = serviceMethod(OwnClusterDefinition, "memberRepair", "write", namedAddition);
const scaleMethod = serviceMethod(OwnClusterDefinition, "memberScale", "write", namedMembers);
const forceMethod = serviceMethod(OwnClusterDefinition, "memberForce", "write", namedMembers);

/** Lists and changes the members. Available as `client.cluster`. */
export class Cluster {
  constructor(private readonly connection: Connection) {}

  /**
   * Lists all members, including those that have not started yet. With `serializable`, the called member
   * answers from its own data, also without a leader.
   */
  memberList(
    options: CallOptions & { readonly serializable?: boolean | undefined } = {},
  ): Promise<NamedMembers<MemberListResponse>> {
    const request = { linearizable: options.serializable !== true };
    return this.connection.unary(listMethod, request, options);
  }

  /**
   * Adds a member whose peers reach it at `peerUrls`. With `learner`, it has no vote until `memberPromote`. With `autoPromote`
   * it is a learner that gets its vote by itself when it has caught up; an etcd answers Unimplemented.
   */
  memberAdd(
    peerUrls: readonly string[],
    options: CallOptions & {
      readonly learner?: boolean | undefined;
      readonly autoPromote?: boolean | undefined;
    } = {},
  ): Promise<NamedAddition> {
    const { learner = false, autoPromote = false } = options;
    const request = { peerURLs: [...peerUrls], isLearner: learner || autoPromote };
    return this.connection.unary(autoPromote ? addPlannedMethod : addMethod, request, options);
  }

  /**
   * Adds a learner that takes the vote of the member `id` when it has caught up. That member is removed in the same step. An
   * etcd answers Unimplemented.
   */
  memberReplace(id: bigint, peerUrls: readonly string[], options: CallOptions = {}): Promise<NamedAddition> {
    return this.connection.unary(replaceMethod, { ID: id, peerURLs: [...peerUrls] }, options);
  }

  /**
   * Rebuilds the member `id` from the others: removes it, and adds a learner with its URLs. The process of the member comes back
   * as this learner, and gets its vote when it has caught up. An etcd answers Unimplemented.
   */
  memberRepair(id: bigint, options: CallOptions = {}): Promise<NamedAddition> {
    return this.connection.unary(repairMethod, { ID: id }, options);
  }

  /**
   * Removes a member permanently; its id is never used again. Errors: NotFound if there is no such member.
   * Also fails if too few of the remaining members have started to form a majority.
   */
  memberRemove(id: bigint, options: CallOptions = {}): Promise<NamedMembers<MemberRemoveResponse>> {
    return this.connection.unary(removeMethod, { ID: id }, options);
  }

  /**
   * Sets the number of voters of a cluster with `--initial-cluster-state=auto`. Members join or leave after the response. Errors:
   * FailedPrecondition for an even size, or one that would lose the quorum.
   */
  async memberScale(size: number, options: CallOptions = {}): Promise<NamedMembers<MemberListResponse>> {
    return this.connection.unary(scaleMethod, { size }, options);
  }

  /**
   * Makes the called member the only one of its self-managed cluster. Writes that only the others had are lost. A login needs a quorum, so
   * pass `user` and `password` here, with a client that has no `auth`. Errors: FailedPrecondition if the member has a quorum or other data.
   */
  memberForce(
    dataId: string,
    options: CallOptions & { readonly user?: string; readonly password?: string } = {},
  ): Promise<NamedMembers<MemberListResponse>> {
    const { user = "", password = "" } = options;
    return this.connection.unary(forceMethod, { dataId, user, password }, options);
  }

  /** Changes the URLs at which the other members reach a member. */
  memberUpdate(
    id: bigint,
    peerUrls: readonly string[],
    options: CallOptions = {},
  ): Promise<NamedMembers<MemberUpdateResponse>> {
    return this.connection.unary(updateMethod, { ID: id, peerURLs: [...peerUrls] }, options);
  }

  /**
   * Makes a learner a voting member. Errors: FailedPrecondition if it is no learner, or does not have enough
   * of the log yet.
   */
  memberPromote(id: bigint, options: CallOptions = {}): Promise<NamedMembers<MemberPromoteResponse>> {
    return this.connection.unary(promoteMethod, { ID: id }, options);
  }
}
