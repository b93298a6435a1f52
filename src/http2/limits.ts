/** Bounds of the HTTP/2 transport, each with its reason. */
const kib = 1024;
const mib = 1024 * kib;

export const http2Limits = {
  /**
   * New connections that the system keeps until the server takes them: as many as Linux allows, like in Go. With Node.js's 511, a pause of
   * 0.2 s makes the last of 1,500 clients try again a second later.
   */
  connectionsWaitingMax: 4_096,
  // connections
  /** Open connections of clients. The limit of open files can allow fewer. */
  connectionsMax: 32_768,
  /** An HTTP/1.1 connection with several requests still works when it was idle for less, ms: a client in a loop pauses for less. */
  idleWorkingMs: 1_000,
  /** Open files that the log, the store and the links between members may need; etcd's value. */
  filesReserved: 150,
  /** Connections on the peer port above `connectionsMax`, so that clients never keep a member away: ten for each of five. */
  connectionsForPeers: 50,
  /** TCP probes a connection that was idle for this long, ms; etcd's value. */
  tcpKeepaliveMs: 30_000,
  /**
   * Time for each of these, ms: the TLS handshake, the HTTP/2 preface with SETTINGS, a header block, the headers of an
   * HTTP/1.1 request. A client that needs longer is stuck or hostile.
   */
  handshakeTimeoutMs: 10_000,
  /**
   * Both ends give a late handshake between members so many more turns of the event loop. Node.js accepts one connection in each turn,
   * so this is time for all `connectionsForPeers`, however slow the host is.
   */
  peerHandshakeTurns: 50,
  /** Characters of a name in a refused certificate that are logged. Anybody can send 100 KiB; real names have a tenth of this. */
  loggedNameLengthMax: 1 * kib,
  /**
   * A gRPC call is ended so long after its deadline, ms. Clients end it themselves. If the server is first, because its clock is faster,
   * Go's clientv3 takes DeadlineExceeded for the end of one attempt and sends the call again, also a write that is in the log.
   */
  deadlineGraceMs: 1_000,
  /** A server that stops gives its clients this time, ms, to read the last answers. */
  farewellMs: 50,
  /** A connection that we closed stays open for up to this long, ms, so that its last bytes reach the peer. */
  closeLingerMs: 500,
  /** Streams of one connection, even if --max-concurrent-streams allows more. */
  connectionStreamsMax: 65_536,

  /** Streams of a closed connection that are cancelled in one turn of the event loop: a few milliseconds. */
  streamsCancelledAtOnce: 500,
  /** The same for the connections of a server that stops. */
  connectionsDrainedAtOnce: 16,

  // for the rough account of a connection (memory/budget.ts)
  /** An idle connection: its socket, its tables of header fields, its parser. */
  connectionBytes: 12 * kib,
  /** A stream or an HTTP request, with its call. */
  streamBytes: 2 * kib,
  /** An HTTP request may be answered at once with so much, as that for the metrics is. */
  httpAnswerBytes: 256 * kib,
  /** Requests of an HTTP/1.1 connection that run or wait. With more, its socket is not read. */
  pipelinedRequestsMax: 2,

  // WebSockets
  /** The longest message may come in fragments of this size, which is that of Go's clients. More fragments close the WebSocket. */
  webSocketFragmentBytes: 4 * kib,
  /** Fragments that a message may have, however short the longest message is. */
  webSocketFragmentsMin: 1_024,

  // header blocks
  /** Request line and headers of HTTP/1.1: as in Go, 1 MiB and a margin. Single sign-on proxies add large cookies. */
  http1HeadBytesMax: 1 * mib + 4 * kib,
  /** Decoded size of a header list, as HTTP/2 counts it. Tokens and the names in certificates are much smaller. */
  headerListBytesMax: 64 * kib,
  /** What a header field counts for there, beside its characters. */
  headerFieldBytes: 32,
  /** Encoded size of a header block. It exceeds the decoded size only if the client adds useless bytes on purpose. */
  headerBlockBytesMax: 64 * kib,
  /**
   * Bytes of an error text, which may quote a request. Percent-encoding can triple them, and clients in C and Java accept 8 KiB of
   * trailers.
   */
  statusTextBytesMax: 2 * kib,
  /** Frames of one header block. Four of 16 KiB hold the largest block; some clients send smaller frames. */
  continuationFramesMax: 32,
  /** Parsed header blocks that are cached per connection: clients call few methods. */
  headerBlocksCached: 64,
  /** Largest header block that is cached: larger ones contain something that differs in each request. */
  headerBlockCachedBytesMax: 256,

  // receiving
  /** Initial window of a stream. 1 Gbit/s with a round trip of 1 ms needs 125 KB; most requests need no update. */
  streamWindowBytes: 1 * mib,
  /** The same during congestion. A longer request gets more with its reservation. */
  narrowWindowBytes: 16 * kib,
  /** A window stays narrow for at least this time, ms: clients take frequent SETTINGS for a flood. */
  narrowMsMin: 1_000,
  /** A peer that sends nothing for so long and two round trips after it has got the window for a request is blocked by the narrow windows of others, ms. */
  blockedPeerMs: 300,
  /** Window of a connection. It is reopened as data arrives. */
  connectionWindowBytes: 4 * mib,
  /** Received data of one connection that no handler has taken yet: 100 requests of the largest size. */
  connectionReceiveBytesMax: 256 * mib,
  /** Received frames of one connection are handled for this time in one turn of the event loop, ms. */
  readMsMax: 2,
  /** Frames between two looks at the clock: below half a millisecond. */
  framesPerLook: 64,
  /** The time counts only after so many bytes, so that single requests cost no look at the clock. */
  untimedReadBytesMax: 4 * kib,
  /** A message that arrived in a chunk of up to this size is never copied out of the chunk. */
  sharedChunkBytes: 1 * kib,
  /** Longest request that a method with memory of its own accepts before its handler knows the caller. */
  earlyMessageBytesMax: 64 * kib,
  /** Decoded requests that wait for the handler of one stream. Later ones wait as bytes, which take a fiftieth of the memory. */
  queuedRequestsMax: 64,
  /** Messages from this size on are assembled in memory that is used again (memory/buffer-pool.ts). */
  reusedMessageBytesMin: 4 * kib,

  // sending
  /** Data that waits for the peer of one connection. Above it new streams are refused. A few of the largest answers. */
  connectionSendBytesMax: 256 * mib,
  /** Data that may wait on one stream before its handler has to pause. */
  streamSendBytesMax: 256 * kib,
  /** So much more may wait if the peer's windows allow it: the largest send buffer that Linux gives a socket by default. */
  burstBytesMax: 4 * mib,
  /** Bytes in one write to a socket, unless much more waits: enough to fill the kernel's buffer, few enough to keep the event loop responsive. */
  outputFlushBytes: 256 * kib,
  /** Messages of streams are sent before the end of the turn once this much is waiting: it fits well into a core's cache. */
  outputEarlyFlushBytes: 64 * kib,
  /** Parts of at least this size go to the socket by reference, which costs 2 µs each. Smaller ones are cheaper to copy. */
  outputReferenceBytesMin: 8 * kib,
  /** Output buffers of 16 KiB: one for each connection that writes in the same turn, up to 4 MiB in total. */
  outputBuffersKept: 256,
  /** Messages above this size are sent uncompressed: gzip takes about 10 ms for 1 MiB. */
  gzipBytesMax: 512 * kib,

  /** grpc-go's ping for its window is answered after so many bytes. It makes the window larger from 43 KB on (window-ping.ts). */
  windowPingBytes: 32 * kib,

  // protection against floods
  /** Control frames that wait for a peer that does not read: after 10,000 of them the connection is closed. */
  controlBytesMax: 128 * kib,
  /** Streams that we reset and whose ids we remember, because the peer may still send frames for them. */
  resetStreamsRemembered: 1_024,
  /** Streams reset before they were answered. A Go client may cancel 5,000 calls at once; an attacker continues. */
  streamResetsBurst: 5_000,
  streamResetsPerSecond: 500,
  /** SETTINGS frames. Clients change their settings once or twice. */
  settingsBurst: 100,
  settingsPerSecond: 10,
  /** Frames without effect, under 1 µs each. The late WINDOW_UPDATEs of busy clients must pass. */
  idleFramesBurst: 20_000,
  idleFramesPerSecond: 10_000,
} as const;
