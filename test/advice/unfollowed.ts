/** The texts that name a command or a flag, and that no test follows. Each is identified by a phrase, as for `advised`. */

/** By the reason. complete.test.ts still checks that their commands and flags exist. */
export const unfollowed: Readonly<Record<string, readonly string[]>> = {
  "It names a flag as a fact, or as a place to look at, and promises no effect": [
    "Look at the peer certificates",
    "Look at --backup-dir and its disk",
    "because it has --degraded-mitigation=false",
    "in --cluster-size-file is refused",
    "is not yet in the --cluster-size-file",
    "ignores its --cluster-size-file",
    "see --max-learners",
  ],
  "It only refers to a command that shows more, in a state that passes by itself": [
    "the bootstrap needs the agreement of",
    "this standby has not received its users yet",
  ],
  "It needs a member of etcd": ["If it was not: quorate standby resume", "empty its --data-dir…"],
  "It needs two addresses behind one DNS name": ["two processes have the name"],
  "A test runs the same command from another text, in a similar state": [
    "only for a member that is known to be wrong",
    "etcdctl member repair <id>",
    "to make it a standby, which moves the writes",
    "run 'quorate standby promote --force' at the primary",
    "to choose another primary",
  ],
  "It is no reason of reasons.ts, and `why` does not print it": [
    "etcdctl user passwd root",
    "run `etcdutl snapshot restore` again",
  ],
};

/** Help texts, and sentences in which "quorate" is the name of the product. */
export const noAdvice: readonly string[] = [
  "The most that a user or the keys with a prefix may use",
  "Problems that would make a failover or a failback fail",
  "Delete this member's data at start",
  "members of quorate speak gRPC",
  "This file keeps etcd from starting here",
  "quorate then starts with its data",
  "which quorate cannot open",
  "install quorate without",
  "quorate store image",
  "quorate needs Node.js",
  "A quorate member has checked its access",
];
