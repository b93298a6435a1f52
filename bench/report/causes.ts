const wakeUps = "Each commit wakes each member several times, and finds its code cold in the CPU's caches.";
const newCode =
  "V8 is still compiling this code on a new member, which takes a fifth to a half of its CPU time.";
const oneSync =
  "Both servers wait for a sync after each write, and V8 is still compiling this code on a new member.";
const handshake =
  "A bare Node.js server is slower too, and each connection checks that the certificate files are current.";

/** Why a row of the wide table is slower than in etcd, by its id. A cause is shown only beside a ratio above 1. */
export const causes: Readonly<Record<string, string>> = {
  "resident-empty": "Node.js has a fixed cost in memory.",
  "memory-large": "Node.js has a fixed cost in memory.",
  "commit-tls-3m": wakeUps,
  "commit-kubernetes-p50": wakeUps,
  "commit-kubernetes-cpu": wakeUps,
  "commit-kubernetes-p99": wakeUps,
  "go-put-3m": wakeUps,
  "go-lock-3m": "A lock is three commits in a row, and each wakes each member several times.",
  "go-put": oneSync,
  "go-watch": oneSync,
  "client-put": oneSync,
  "client-watch": oneSync,
  "client-update": oneSync,
  "json-put": oneSync,
  "go-put-large": "New pages for the values and for the files take a fifth of the CPU time.",
  "go-hash-small":
    "Each hash first writes the newest revisions to LevelDB, and reads all back. etcd reads a mapped file.",
  "go-keep-alive": newCode,
  "go-replay-txns": newCode,
  "go-txn": newCode,
  "go-txn-3m": newCode,
  "go-stm-3m": newCode,
  "go-first-list": newCode,
  "json-txn": newCode,
  "client-queue": newCode,
  "go-handshake": handshake,
  "go-connect": handshake,
  "cli-status-3m": "The start of Node.js alone takes as long as etcdctl's whole run.",
  "cli-import-large":
    "It checks the whole file first, and each put has a condition; the Go program only writes.",
  "cli-undo-large":
    "It checks each key for later changes, and writes with conditions; the Go program only copies.",
  "cli-rename": "It reads all keys twice, to check names, sizes and the quota before it moves any.",
  "cli-snapshot-save-large": "The member builds a file in etcd's format, where etcd sends its own.",
  "offline-status-large": "It also verifies the SHA-256, and reads the file where etcdutl maps it.",
  "offline-restore-large": "It checks and converts each record, where etcdutl copies the file.",
};
