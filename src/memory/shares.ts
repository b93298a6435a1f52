/**
 * Divides the memory of a container among the queues and caches of a member. Each gets a fixed part of what the process
 * itself leaves, up to the size beyond which it gains nothing. A queue admits one item of any size while it is empty, so the
 * largest request works with the smallest share. The members of one process get equal parts.
 *
 * Example: of 256 MiB, the shares divide 160 MiB. The log in memory gets an eighth, 20 MiB. From 2.1 GiB on it gets its most, 256 MiB.
 */
const mib = 1024 * 1024;

/** The memory that is not divided into shares: Node.js, the code, the young generation, and room for garbage. */
const undividedBytes = 96 * mib;
/** With less to divide, the shares would be smaller than one batch. */
const dividedBytesMin = 64 * mib;

/** What the process itself leaves for each of its members. */
export function dividedBytesOf(containerBytes: number, members = 1): number {
  return Math.max((containerBytes - undividedBytes) / members, dividedBytesMin);
}

export function divideMemory(containerBytes: number, members = 1) {
  const dividedBytes = dividedBytesOf(containerBytes, members);
  const share = (part: number, mibMax: number): number =>
    Math.floor(Math.min(part * dividedBytes, mibMax * mib));
  return {
    /**
     * Applied entries in memory while an active follower, a standby or the archive needs them, because it is slow or receives a
     * snapshot: some seconds of heavy writing. The next three lie within this share.
     */
    lateFollowerBytesMax: share(1 / 8, 256),
    /** Entries that stay in memory after a log compaction. At most 5,000 entries (--snapshot-catchup-entries) of 13 KB. */
    catchUpBytesMax: share(1 / 16, 64),
    /**
     * Applied entries after which the log is compacted, if they are fewer than --snapshot-count. A start reads about so much
     * into memory, in at most half a second.
     */
    logCompactionBytes: share(1 / 16, 64),
    /**
     * Entries that a member's own disk may lack while it keeps receiving and applying them. Twenty puts of 1 KB a second reach
     * 64 MiB in 40 minutes.
     */
    unsyncedBytesMax: share(1 / 16, 64),
    /** Entries in the log that are not applied. Above this, proposals wait at a leader, and a follower ignores appends. */
    uncommittedBytesMax: share(3 / 32, 256),
    /** Requests that one member has proposed and that have no outcome yet. Those of four members fit into the share above. */
    proposedBytesMax: share(3 / 128, 64),
    /** Entries in flight to one follower. One event loop cannot fill a 1 Gbit/s link for two seconds. */
    inflightBytesMax: share(1 / 32, 64),
    /** Revisions that are not in LevelDB yet. Above this, apply waits. */
    pendingRevisionBytesMax: share(3 / 64, 64),
    /**
     * Revisions in one batch of the store, where the code can choose. Each batch syncs the disk twice, so a store that lags
     * catches up in large ones.
     */
    storeBatchBytesMax: share(3 / 128, 8),
    /** LevelDB's memtable and log. Up to two memtables are in memory. A larger size means fewer table files that overlap. */
    storeWriteBufferBytes: share(1 / 64, 4),
    /** Blocks read from disk: at most a million pairs of 256 bytes. A block unread for 24 s is dropped. Read-ahead adds an eighth. */
    blockCacheBytesMax: share(7 / 64, 512),
    /** What one fetch reads from disk (storage/leveldb/reads/value-fetch.ts). A long range has two of them under way. */
    fetchBytesMax: share(1 / 256, 2),
    /** Blocks of sparse files that are read in one step (storage/leveldb/compaction/reclaimer.ts). */
    reclaimReadBytesMax: share(1 / 128, 8),
    /** Their live records that are copied in one step. */
    reclaimStepBytes: share(1 / 256, 2),
    /** The values of all reboot groups, which are read together: a thousand groups with a full history in 256 MiB. */
    rebootGroupBytesMax: share(1 / 16, 256),
    /** Users and roles that wait in a snapshot for their place in the file: 12,000 ordinary roles in 256 MiB. Others are read twice. */
    snapshotRecordBytesMax: share(1 / 32, 128),
    /** The merged permissions of the users who have made requests. Above this, they are computed again. */
    grantsCacheBytesMax: share(1 / 64, 64),
    /** Free buffers (buffer-pool.ts): at most what a log compaction frees, so that the next entries take it. All members use one pool. */
    reusedBytesMax: share(members / 32, 64),
    /** Log lines that wait for a slow reader: at most 40,000 lines, more than are needed to explain a crash. */
    logBacklogBytesMax: share(1 / 128, 8),
    /** What an extension may queue, or read at once: at most two seconds of audit lines, at the fastest writing. */
    extensionBacklogBytesMax: share(1 / 64, 16),
  } as const;
}

export type MemoryShares = ReturnType<typeof divideMemory>;
