/** Flags of etcd that have another name in each release. */
import type { EtcdRelease } from "../tools/go-tools.js";

/** Members send a snapshot to any other one that misses more than a few entries. */
export function shortLogFlags(release: EtcdRelease): readonly string[] {
  const name = release === "3.5" ? "experimental-snapshot-catchup-entries" : "snapshot-catchup-entries";
  return ["--snapshot-count=100", `--${name}=10`];
}

/** Members compare their hashes every two seconds, after compactions, and before they start to serve. */
export function corruptionCheckFlags(release: EtcdRelease): readonly string[] {
  if (release === "3.5") {
    return [
      "--experimental-initial-corrupt-check=true",
      "--experimental-compact-hash-check-enabled=true",
      "--experimental-corrupt-check-time=2s",
    ];
  }
  return ["--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true", "--corrupt-check-time=2s"];
}

/** Another member is elected first. */
export const lateElectionFlags = ["--election-timeout=8000", "--initial-election-tick-advance=false"];
