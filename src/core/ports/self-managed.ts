/** What a member needs around it to manage the membership (--initial-cluster-state=auto). */
import type { MemberRecord } from "../membership/member-record.js";
import type { ClusterDirectory, MemberOrigin } from "./peer-rpcs.js";

export type InitialAddress = Pick<MemberRecord, "name" | "peerUrls">;

export interface SelfManagedPort {
  /** --initial-cluster. */
  readonly initialMembers: readonly InitialAddress[];
  /** The peer URLs that the flags give this member: those under its name in --initial-cluster, or else the advertised ones. */
  readonly ownUrls: readonly string[];
  /** See `Policy.isOwnUrl`. An empty process with these flags can claim no other URL. */
  isOwnUrl(url: string): boolean;
  /** --initial-cluster-token. */
  readonly token: string;
  /** Sends `confirmJoin` to whichever process listens at a peer URL. Rejects if none answers. */
  confirmJoinAt(url: string, nonce: string): Promise<boolean>;
  /** The origin of the member that answers at a peer URL; undefined if none does. Never rejects. */
  originAt(url: string): Promise<MemberOrigin | undefined>;
  /** The answers of the members that run at the URLs in the flags. Never rejects. */
  survey(): Promise<readonly ClusterDirectory[]>;
  /** The content of --cluster-size-file; undefined without that flag. Rejects if it cannot be read. */
  readSizeFile(): Promise<string | undefined>;
  /** Why a client could pass for a member at the peer port; undefined if none can. Rejects while that is unknown. */
  peerPortRisk(): Promise<string | undefined>;
  /** Restarts this member once, as with --force-new-cluster. `peerUrls` replace its stored ones. */
  force(peerUrls: readonly string[] | undefined): void;
}
