/**
 * The bounds of queues, batches and buffers, each with its reason. A comment names the flag that changes a bound.
 * Those that depend on the memory of the container are in memory/shares.ts.
 */
const kib = 1024;
const mib = 1024 * kib;

/** The parts of a limit at which memory is tight, full and critical (memory/gauge.ts). */
export const pressureParts = {
  /** Above four fifths, V8 spends most of the time on collections. */
  heap: [0.72, 0.8, 0.88],
  /** The rest is for the kernel and for what comes between two measurements: one JSON request of 2 MB can take 10 MB. */
  container: [0.75, 0.85, 0.89],
} as const;

/** The part of a container that the process can fill. Of 256 MiB, the kernel takes 12 for page tables, stacks and sockets. */
export const usableContainerPart = 0.95;

export const limits = {
  /** Largest client request: 1.5 MiB, the default of etcd's --max-request-bytes. */
  requestBytesMax: 1.5 * mib,
  /** A gRPC message may exceed the request limit by this much, for protobuf overhead. etcd allows 512 KiB. */
  requestOverheadBytesMax: 512 * kib,
  /**
   * Nesting depth of transactions. Decoding and applying are recursive, so the depth must be bounded. etcd with
   * --max-txn-ops 128 accepts 128 levels below the outermost.
   */
  txnDepthMax: 129,
  /** Large work needs a reservation while more bytes than this are on their way to and from clients, or than this part of the heap's limit. */
  passingBytesMax: 128 * mib,
  passingPart: 1 / 16,
  /** An allocation from this size counts toward the next measurement, but less than a request does: it takes only its own bytes. */
  notedAllocationBytesMin: 32 * kib,
  allocatedBytesPerNoted: 32,
  /** Node.js keeps a longer string that it makes from bytes outside the heap. */
  heapTextBytesMax: 1_031_912,
  /** A shorter request needs no reservation: waiting would take as much memory as serving it. */
  reservationBytesMin: 4 * kib,
  /** A turn expires after this time, plus that for its bytes at 10 MB a second. */
  reservationMsMin: 100,
  reservationBytesPerMs: 10_000,
  reservationMsMax: 5_000,
  /** What a call that lists or searches reserves, whatever it finds. */
  listingBytes: 4 * mib,
  /** A client for which this much waits does not read. During congestion, all such clients together get one turn in this time, ms. */
  backedUpBytes: 1 * mib,
  backedUpReservationMs: 1_000,
  /** A connection that holds more is refused when memory is full, and closed when it is critical: 128 calls, or 400 watches. */
  largeAccountBytes: 256 * kib,
  /** A connection that holds no more than this is never refused. */
  smallAccountBytes: 16 * kib,
  /** Connections that stay open of those that came while memory was critical: enough for probes and operators. */
  lateConnectionsMax: 64,
  /** A watch waits this long for memory, ms. Then its stream ends, which frees its other watches. */
  watchWaitMsMax: 5_000,
  /** If the snapshots that fill their room do not end, another one begins after this time, unless memory is tight. */
  snapshotWaitMs: 5_000,
  /** What a watch counts for in the account of its connection, beside its keys. */
  watchBytes: 500,
  /** What an operation of a transaction takes at most: it is decoded twice, and has a result, or a cursor to read it later. */
  txnOpBytes: 1_500,
  /** Client requests that wait in one member. At 1 KB each they take 100 MB. */
  waitingRequestsMax: 100_000,
  /** Bytes of the writes among them. */
  waitingWriteBytesMax: 256 * mib,
  /** Slots in the ring of waiting requests, which take 8 MB. A request that waits while so many others arrive moves to a map. */
  waitPlacesMax: 1_048_576,
  /** Logged-in users with a simple token. Above this, the session that was unused for longest ends. They take 20 MB. */
  sessionsMax: 100_000,
  /** Tokens and user names in one answer to another member: about 10,000 sessions, which take some milliseconds to encode. */
  sharedSessionsBytesMax: 320 * kib,
  /** Signed tokens whose signature was checked. Another one costs 0.1 ms. They take 5 MB. */
  tokensCheckedMax: 10_000,
  /** Passwords that wait to be hashed. One takes 0.1 s, so later callers would give up. */
  passwordsWaitingMax: 10_000,
  /** The same from one address, so that ten of them must conspire to keep others out. */
  passwordsOfAddressMax: 1_000,
  /** Users and addresses with wrong passwords that are remembered. Above this, the oldest is forgotten. They take 3 MB. */
  wrongTriesMax: 20_000,
  /** Users and prefixes with a limit. Each scrape of the metrics counts what they use, which takes 5 µs for each. */
  usageLimitsMax: 1_000,
  /** Bytes of the name of such a user, or of such a prefix. All limits are one record, which a change writes again. */
  limitSubjectBytesMax: 1_024,
  /** Bytes of one Raft append message: many times a 64 KiB socket buffer, but too few to delay heartbeats. */
  appendMessageBytesMax: 512 * kib,
  /** Append messages in flight to one follower; etcd's maxInflightMsgs. */
  inflightMessagesMax: 512,
  /** Bytes in flight that a follower has not reported as received. For one that catches up, the leader encodes so much in one turn. */
  unreceivedBytesMax: 4 * mib,
  /** What an entry that waits for the disk takes beside its data: the objects of the entry, its append and its responses. */
  unsyncedEntryOverheadBytes: 512,
  /** Above this many appends that wait for the disk, neighbours without entries are merged. A healthy disk leaves a few waiting. */
  logAppendsUnmergedMax: 64,
  /** Linearizable reads that wait on a leader. A member has one or two in flight, so this is enough for 1,000 members. */
  pendingReadsMax: 4_096,
  /**
   * Bytes of the largest request that flags allow. A follower passes it to the leader in one message,
   * and a connection breaks when more than 256 MiB wait on it.
   */
  proposalBytesMax: 128 * mib,
  /** Bytes of committed entries in one batch to apply. This keeps one synchronous apply step below about 10 ms. */
  applyBatchBytesMax: 1 * mib,
  /**
   * The newest log entries are kept as objects: this many, and all that are not applied yet. Only these are sent and applied in normal
   * operation.
   */
  logEntriesUnpacked: 64,
  /** Size of the memory pages into which older log entries are packed. */
  logPageBytes: 256 * kib,
  /**
   * Entries from this size on have a reused buffer each, which the log keeps. Smaller ones share pages: with a buffer for each
   * entry of 4 KB, puts took a fifth more CPU time.
   */
  entryBufferBytesMin: 8 * kib,
  /** A chunk of a message that is this large is sent as it is. Copying a smaller one costs less than another part of the message. */
  separatePartBytesMin: 4 * kib,
  /** Largest block of stored revisions. */
  blockBytesMax: 64 * kib,
  /** Blocks from this size on lie in files of their own (block-files.ts): those that a flush does not merge again. */
  blockInFileBytesMin: 32 * kib,
  /** Pairs of this size on average have heads (block-heads.ts), which then take at most a sixteenth of the space of their block. */
  headPairBytesMin: 1 * kib,
  /** Heads of long keys take at most this part of their block. LevelDB writes them twice, and a flush of values may take twice its bytes. */
  headsPartMax: 1 / 2,
  /** A block of this size has a file to itself: creating and removing a file then costs little beside writing it. */
  loneBlockBytesMin: 256 * kib,
  /** A file of blocks that has reached this size takes no more. Smaller files give their space back earlier. */
  blockFileBytes: 64 * mib,
  /**
   * In a small store, a file is full earlier: at a sixteenth of all files, and at least at this size. Space comes back only
   * with a whole file, and a full disk has little space for what must move out of it first.
   */
  blockFileBytesMin: 4 * mib,
  /**
   * Bytes of blocks that a member checks in the background with each heartbeat of 100 ms: 100 GB in three hours, with less than a
   * hundredth of a core.
   */
  blockCheckBytes: 1 * mib,
  /** Time from the end of such a pass over the store to the next one. */
  blockCheckRestMs: 24 * 60 * 60 * 1_000,
  /** Applied bytes that start a flush to LevelDB at once. Fewer bytes wait for the next heartbeat, so that blocks fill. */
  flushBytes: 1 * mib,
  /** Size of the memory pages for values that wait for a flush. */
  pendingPageBytes: 64 * kib,
  /**
   * Bytes of blocks that a scan, compaction or snapshot reads from LevelDB in one call. Checking and repacking them takes
   * about 1 ms.
   */
  blockReadBytesMax: 512 * kib,
  /** An idle member collects garbage if its memory grew by this much. A smaller gain is not worth a collection. */
  idleGarbageBytesMin: 8 * mib,
  /**
   * The same bound for a member that was idle for 7.5 s. It collects at most that often, so a load of a few requests a
   * second costs little.
   */
  quietGarbageBytesMin: 2 * mib,
  /** A member does not force the collection of a larger JavaScript heap than this: the pause would exceed about 0.2 s. */
  collectedHeapBytesMax: 512 * mib,
  /** Size of a LevelDB table file. A store of 8 GiB has 1,000 files, and LevelDB maps no more than that into memory. */
  storeFileBytes: 8 * mib,
  /**
   * After a compaction, LevelDB is made to drop dead data if the store takes this much more on disk than twice its live
   * data.
   */
  storeGarbageBytesMax: 64 * mib,
  /** Live data in one such LevelDB compaction. Larger ranges would block its memtable for too long. */
  storeReclaimBytes: 64 * mib,
  /** Key of a state record. The longest keys contain a user name. */
  stateKeyBytesMax: 4 * kib,
  /** One record of a received snapshot: above the largest request that flags allow, below the limit of a Buffer. */
  snapshotRecordBytesMax: 512 * mib,
  /** Preallocated size of a Raft log segment. A start reads and checks all segments, 5 ms per MiB. etcd uses 64 MiB. */
  walSegmentBytes: 8 * mib,
  /** Step in which disk space of a segment is allocated: 0.3 ms of zeros in one sync. 1 MiB would take 4 ms. */
  walFillBytes: 256 * kib,
  /** No space is filled ahead for writes whose entries are larger than this on average. */
  walFillEntryBytesMax: 8 * kib,
  /** While the disk syncs this much or more, the next entries are written to the log (storage/wal/wal.ts). */
  logOverlapBytesMin: 32 * kib,
  /** Disk space allocated when a log is created: enough for the first seconds of load. */
  walFirstFillBytes: 8 * mib,
  /** Least reserve on the disk: room for one flush of LevelDB, its log and a table, with its list of tables. */
  diskReserveBytesMin: 4 * mib,
  /** What the reserve holds beyond that: LevelDB merges about four new tables, and a sparse file of blocks has up to 39 MiB to move. */
  diskMergeBytesMax: 40 * mib,
  /** The reserve grows by this much at once, in about 2 ms. */
  diskReserveStepBytes: 1 * mib,
  /** Free space below which clients can add no data: one request of each of a few clients. */
  diskMarginBytesMin: 4 * mib,
  /** The same on a large disk: what a fast disk takes until the next look at it. */
  diskMarginBytesMax: 64 * mib,
  /** Write buffer that is kept between writes. A larger batch gets a temporary one. */
  walBufferKeptBytesMax: 4 * mib,
  /** After so many applied bytes, the entries in memory are measured against these bounds. */
  logTrimBytes: 4 * mib,
  /** One chunk of a streamed store snapshot. */
  snapshotChunkBytes: 256 * kib,
  /** A snapshot from etcd is written in chunks of this size. Two of them are in memory. */
  savedChunkBytes: 4 * mib,
  /**
   * The message before a snapshot from etcd. It has the members, and with etcd 3.5 also the keys of its old API, which nearly no
   * cluster uses.
   */
  etcdSnapshotMessageBytesMax: 64 * mib,
  /** One message of the rpc Maintenance/Snapshot. With etcd's 32 KiB, client and member would spend more on messages. */
  backupChunkBytes: 128 * kib,
  /** Cache of blocks for a restore, whose transactions read old values. */
  restoreCacheBytesMax: 64 * mib,
  /** Size of the buffers into which long range answers are encoded: four full HTTP/2 frames. */
  answerBufferBytes: 64 * kib,
  /** Longest answer, 2 GiB: that of etcd and of its Go client. */
  answerBytesMax: 2 ** 31 - 1,
  /** Bytes of a long answer that are read from the store at once. They wait until the client takes them. */
  answerStepBytes: 256 * kib,
  /** A longer answer is not kept in memory: it is read a second time while it is sent. During congestion, none is kept. */
  answerKeptBytesMax: 8 * mib,
  /** An answer of this size fits into one HTTP/2 frame, and usually leaves at once. */
  answerShortBytesMax: 16 * kib,
  /** A sliced job (range, compaction, hash) yields after this many keys: a usual page. With 2,000, puts beside scans took twice as long. */
  sliceKeysMax: 1_000,
  /** Keys and revisions that a start sorts at once, about 200,000: several for each page of a large key index. */
  restoreRunBytes: 16 * mib,
  /** Entries in one map of V8 (large-map.ts). With the deleted ones, its table stays at half of the largest that V8 allows. */
  mapEntriesMax: 2 ** 22,
  /** A transaction that only reads ranges with more keys than this reads them in slices. With fewer it is faster at once. */
  txnKeysAtOnceMax: 100,
  /** Keys that one step of a long log entry writes: about 1 ms. A small request waits for some such steps. */
  applyStepKeys: 250,
  /** Keys in the first chunk of a RangeStream, as in etcd. */
  streamFirstChunkKeys: 10,
  /** A sliced job also yields after this many bytes. */
  sliceBytesMax: 2 * mib,
  /** Flushes wait for a slice of a compaction, so it ends when it has read so many bytes. */
  compactionSliceBytes: 2 * mib,
  /** It also ends after so many blocks, and so does a batch that drops blocks. */
  sliceBlocksMax: 4_096,
  /** Values that all fetches together wait for: 16 whole slices. Each takes about 400 bytes of the heap until it is read. */
  fetchedValuesMax: 16_000,
  /** Bytes that one fetch of a long range reads while the memory for read-ahead is used up. */
  fetchShortBytesMax: 64 * kib,
  /** Memory for what long ranges have read ahead, as a part of the block cache's size. It comes on top of the cache. */
  readAheadCachePart: 1 / 8,
  /** Two values with at most this much between them are read in one call, which costs as much as copying 50 KB. */
  readGapBytesMax: 16 * kib,
  /**
   * Reads of values that are under way at a time; bin/etcd adds as many threads. Each turn of the event loop collects at most so many,
   * and with 24, a get takes a sixth more CPU time.
   */
  readsAtOnceMax: 64,
  /** After so many of its pairs were read one by one and are still cached, and are a quarter of it, a block is read as a whole. */
  cachedPairsOfBlockMax: 4,

  /**
   * A compaction that sleeps looks after so many ms whether its store was closed, whatever --compaction-sleep-interval says:
   * until then, a process that has stopped its member lives on.
   */
  compactionPauseMsMax: 500,
  /** Hashes of compacted revisions that a member keeps, for comparison with the others; etcd's hashStorageMaxSize. */
  compactionHashesMax: 10,
  /** Time for another member to hash its store, ms: 8 GiB take a few minutes while it serves requests. */
  peerHashMsMax: 600_000,

  /** Events that wait for a Lock or Election call inside the server. Later events are read from history. */
  keyEventsWaitingBytesMax: 64 * kib,

  /**
   * API versions of clients with a series of their own in the metrics. There is one version for each minor release of
   * etcd, but clients can send any text.
   */
  clientVersionsMax: 50,
  /** Longest such version. */
  clientVersionCharactersMax: 20,

  /** Open brackets in a JSON request, as in Go. */
  jsonDepthMax: 10_000,
  /** Characters of an answer in JSON for each write to a socket, which costs about as much as encoding 16 KiB. */
  jsonChunkCharacters: 64 * kib,
  /** A longer answer of a JSON stream, in characters, is sent in chunks, which some clients cannot join. */
  jsonHeldCharactersMax: 32 * mib,

  /** A configuration file. One with every setting and its comment has 20 KB; a larger one is another file, given by mistake. */
  configFileBytesMax: 4 * mib,

  /** One text in a log line, in characters. It may be a name from a request; the longest of our own is a stack trace. */
  logTextCharactersMax: 16 * kib,
  /** The slowest requests of one minute that a member remembers, and the minutes. With their keys they take 100 KB. */
  slowRequestsMax: 20,
  slowRequestMinutes: 10,
  slowRequestKeyBytesMax: 256,
  /** Requests of one watch stream that are handled in one turn of the event loop: about 1 ms. */
  watchRequestsPerTurn: 256,
  /** Bytes of pairs in one watch answer. It ends with the revision that exceeds this. grpc-js clients accept 4 MiB. */
  watchSliceBytes: 256 * kib,
  /** Writes whose events one step prepares for a watch: about 10 ms. A revision may have a million, and is then read in parts. */
  watchStepWritesMax: 4_000,
  /** The most bytes that `encodeWatchEvents` puts before the events: header, id, flag. */
  watchHeadBytesMax: 60,
  /**
   * Watch answers in one step: 0.5 µs each on one stream, 4 µs if each watch has its own. The remaining watches are served
   * from history in the next steps, at twice that cost.
   */
  watchSendsPerStep: 2_048,
  /**
   * If a turn sent events to more watches than this, the next turn sends its answers before its events. 100 watches
   * delay the answers by 50 µs.
   */
  watchesServedFirstMax: 128,
  /** Watches that lag by at most this many revisions, about one slice, are served before the others. */
  watchNearRevisions: 1_000,
  /** A new watch of at most so many keys asks the key index whether it has missed events: 20 µs. Others read the history. */
  watchUnchangedKeysMax: 4_096,
  /** Shortest interval of timed progress notifications, in ms; etcd's minWatchProgressInterval. */
  watchProgressMsMin: 100,
  /** A compaction waits this long for answers that are being sent from the revisions that it frees. Then they fail. */
  heldRevisionsMsMax: 300_000,
  /** An urgent one waits this long for a watch that makes no progress. A client that reads 100 KB/s takes one of `answerStepBytes` in half that time. */
  heldRevisionsIdleMsMax: 5_000,

  /** Longest time to live that can be granted, in seconds; etcd's MaxLeaseTTL. */
  leaseTtlSecondsMax: 9_000_000_000,
  /** Leases that expire or need a checkpoint, processed in one tick: about 5 ms. The rest waits for the next tick. */
  leaseWakesPerTickMax: 10_000,
  /** Leases whose countdown starts in one tick: under 10 ms after a change of leader. The others start, and end, a tick later. */
  leaseStartsPerTickMax: 10_000,
  /** Revokes of expired leases proposed in one turn: about 4 ms to apply, so that puts do not wait long. */
  leaseRevokesPerTurnMax: 256,
  /** Revokes of expired leases that are proposed but not yet applied. They keep the log busy while the disk works. */
  leaseRevokesInFlightMax: 2_048,
  /** Pause before a revoke that could not be applied (CORRUPT alarm) is proposed again, in ms. */
  leaseRevokeRetryMs: 5_000,
  /** No lease ends later than this for a backlog, ms. gRPC's clients wait 20 s for a handshake, and must be able to try again. */
  leaseExpiryDelayMsMax: 30_000,
  /**
   * Keep-alives that wait for the end of one lease. While it cannot end (CORRUPT alarm), clients try again and again. The oldest
   * are forgotten, as their time limit has passed.
   */
  lateKeepAlivesMax: 256,
  /** Checkpoints that start in one tick: about 2 KiB of log, and 1 ms to apply and store. */
  leaseCheckpointsPerTickMax: 100,
  /** Checkpoints written before leadership is transferred: one entry of about 150 KiB. */
  leaseHandOverCheckpointsMax: 10_000,
  /** Longest time between two checkpoints of a lease, in ms; etcd's defaultLeaseCheckpointInterval. */
  leaseCheckpointMsMax: 300_000,
  /** Shortest time between two checkpoints of a lease, in ms. Checkpoints have a resolution of one second. */
  leaseCheckpointMsMin: 1_000,
  /** Keep-alives forwarded to the leader in one call: about 100 KiB. */
  renewalsPerCallMax: 4_096,
  /** Such calls in flight. Further keep-alives wait for the next call, at most one heartbeat interval. */
  renewalCallsMax: 64,
  /** Keep-alives of one stream in flight. The next one is read when one was answered. */
  keepAlivesPerStreamMax: 1_024,

  /** Redirected calls whose attempts are counted: those of a quarter of a second at 64,000 a second. About 300 bytes each. */
  redirectedCallsMax: 16_384,

  /** Time between two measurements of the round trip to each member, ms; etcd's. */
  peerProbeMs: 5_000,
  /** Shortest time between two saves of the peers' watermarks, ms. With `peerProbeMs`, it stays below the manual's 10 s. */
  watermarkSaveMs: 4_500,
  /** Bytes that wait for one stream of a peer. Raft repeats what is dropped. */
  peerQueueBytesMax: 64 * mib,
  /** Largest frame on a stream, and largest answer to an RPC. The longest one lists the keys of a lease. */
  peerFrameBytesMax: 512 * mib,
  /** Largest RPC of another member: `renewalsPerCallMax` leases. */
  peerRpcBytesMax: 256 * kib,
  /** Peers that get answers before the member list contains them. Members are added one by one, so more are not real. */
  peerVisitorsMax: 16,
  /** Host names of members whose addresses are remembered: some for each member, and for those before them. */
  knownAddressesMax: 32,
  /** Length of the list of URLs that a peer sends about itself, in characters: a dozen long URLs. */
  peerUrlsCharactersMax: 2_048,
  /** Bcrypt ignores the bytes of a password after these. */
  passwordBytesMax: 72,
  /** Longer frames take new memory as they arrive. Most are shorter (appendMessageBytesMax). */
  peerReusedFrameBytesMax: 4 * mib,
  /** Longest time to answer an RPC of another member, ms: more than a request's own limit. */
  peerAnswerMsMax: 60_000,
  /** Time in which a removed member waits for answers of the others, before it gives up its requests, ms. */
  peerFarewellMs: 100,
  /** A connection between members is closed after this time without a byte, ms; etcd's. */
  peerSilentMsMax: 5_000,
  /** Time after which the writer of a stream says that it is alive, ms: three chances. */
  peerAliveMs: 1_650,
  /** A gRPC connection between members is pinged after this silence, ms. It is checked four times as often, on the shared timer. */
  peerPingMs: 2_000,
  /**
   * The same as `peerSilentMsMax` for a snapshot, ms: the receiver answers only when the whole store is on its disk, which
   * takes minutes for gigabytes on a slow one.
   */
  peerSnapshotSilentMsMax: 600_000,
  /** First pause before a peer is dialed again, ms; etcd's. It doubles with each failure. */
  peerRetryMsMin: 100,
  /** Longest pause before a peer is dialed again, ms: after a network cut, members meet within about an election timeout. */
  peerRetryMsMax: 1_000,
  /** Pause before a peer that speaks another protocol is called again with gRPC, ms. One of ours may have replaced it without calling first. */
  peerProtocolMs: 10_000,
  /** Messages that are sent as requests at the same time, while a stream is missing; etcd's. */
  peerPostsMax: 4,
} as const;
