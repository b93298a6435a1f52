/** Bounds of the DNS server, each with its reason. */
const mib = 1024 * 1024;

export const dnsLimits = {
  /**
   * Longest answer over UDP. It fits into one packet on every network, and a query with a forged sender address cannot
   * direct much at the real owner of the address. Source: dnsflagday.net, 2020.
   */
  udpBytesMax: 1_232,
  /** Every client accepts this many bytes over UDP (RFC 1035 section 4.2.1). */
  udpBytesMin: 512,
  /** The length of a message over TCP has two bytes. */
  tcpBytesMax: 0xffff,
  /**
   * DNS records examined for one query: many times what fits into the longest answer. They take about 5 ms.
   * A wildcard may pass over ten times as many. Beyond that, the answer is marked as truncated, or is SERVFAIL if it would be empty.
   */
  recordsExaminedMax: 20_000,
  /** Leases of DNS records whose time left is remembered: 20 MB. */
  leasesKnownMax: 100_000,
  /** Leases that the DNS server asks the leader about in 100 ms. */
  leasesAskedMax: 20,
  /** Bytes of changes on their way to the thread that answers: 10,000 usual records. Above this, the watch and the first read wait. */
  waitingBytesMax: 2 * mib,
  /** The overhead of a change, besides its key and value. */
  changeBytes: 100,
  /** JavaScript heap of the thread that answers DNS, in MiB: more than a container of 1 GiB admits, or at least 1.7 million records. */
  heapMibMax: 768,
  /** The young generation of that heap: 16 MiB in use. A flood of queries takes that at once, however full the container is. */
  youngMibMax: 12,
  /** Log lines about damaged DNS records in one minute. Then one line says how many more there were. */
  problemsLoggedMax: 20,
  /** DNS answers that are kept for a second: 16 MB if each is as long as possible. */
  answersKeptMax: 10_000,
  /** Longest query whose answer is kept: a name of 255 bytes, and some options. */
  questionKeptBytesMax: 400,
  /** Bytes of DNS answers that wait in a socket. Later answers are dropped, and the clients ask again. */
  answersWaitingBytesMax: 1 * mib,
  /** Open TCP connections of DNS clients, as many as a busy resolver uses. They end after 10 s without a query. */
  connectionsMax: 1_000,
  /** Aliases from one DNS name to the next; CoreDNS's maxCnameChainLength. */
  aliasesMax: 10,
} as const;
