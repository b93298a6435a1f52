/**
 * Finds SRV records as Go does: with the search domains of the system. Node.js ignores these. In a pod of Kubernetes, the domain
 * `etcd` then stands for `etcd.<namespace>.svc.cluster.local`.
 */
import type { SrvRecord } from "node:dns";
import { resolveSrv as resolveExactly } from "node:dns/promises";
import { hostname } from "node:os";
import { readOptionalFile } from "../../base/optional-file.js";

interface SearchConfig {
  /** The search domains, without dots at the end. */
  readonly domains: readonly string[];
  /** A name with fewer dots is tried with the domains first. */
  readonly ndots: number;
}

/** The longest name in DNS, without the dot at its end. */
const nameLengthMax = 253;
const ndotsMax = 15;

/** Rejects with the error for `name` itself if there are no records under any of its names. */
export async function resolveSrv(name: string): Promise<readonly SrvRecord[]> {
  const config = parseResolvConf(readOptionalFile("/etc/resolv.conf") ?? "", hostname());
  return searchSrv(name, config, resolveExactly);
}

export async function searchSrv(
  name: string,
  config: SearchConfig,
  resolve: (name: string) => Promise<readonly SrvRecord[]>,
): Promise<readonly SrvRecord[]> {
  let failure: unknown;
  for (const candidate of searchedNames(name, config)) {
    try {
      return await resolve(candidate);
    } catch (error) {
      if (candidate === name) failure = error;
    }
  }
  throw failure;
}

/** The names to try, in this order. */
function searchedNames(name: string, { domains, ndots }: SearchConfig): readonly string[] {
  if (name.endsWith(".")) return [name];
  const longer = domains.map((domain) => `${name}.${domain}`).filter(({ length }) => length <= nameLengthMax);
  const dots = name.split(".").length - 1;
  return dots >= ndots ? [name, ...longer] : [...longer, name];
}

/** Reads resolv.conf(5). If it names no domain, that of the machine's own name counts. */
export function parseResolvConf(text: string, ownName: string): SearchConfig {
  let domains: readonly string[] = [];
  let ndots = 1;
  for (const line of text.split("\n")) {
    const [keyword, ...words] = line.trim().split(/\s+/);
    if (keyword === "search") domains = words;
    else if (keyword === "domain") domains = words.slice(0, 1);
    else if (keyword === "options") {
      const given = words
        .map((word) => /^ndots:(\d+)$/.exec(word)?.[1])
        .findLast((digits) => digits !== undefined);
      ndots = given === undefined ? ndots : Math.min(Number(given), ndotsMax);
    }
  }
  const named = withoutLastDots(domains);
  return { domains: named.length > 0 ? named : withoutLastDots([ownName.replace(/^[^.]*\.?/, "")]), ndots };
}

function withoutLastDots(domains: readonly string[]): readonly string[] {
  return domains.map((domain) => domain.replace(/\.$/, "")).filter((domain) => domain !== "");
}
