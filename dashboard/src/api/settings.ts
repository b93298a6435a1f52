/** What the serving member says about this page and its connection (src/extensions/dashboard/pages.ts). */

export interface Settings {
  readonly readOnly: boolean;
  readonly clusterId: string;
  /** The id of the serving member, in decimal digits. */
  readonly memberId: string;
  /** True while the member has no leader, or cannot reach it. */
  readonly isLeaderless: boolean;
  /** The client URLs of the other voting members. */
  readonly otherUrls: readonly string[];
  /** The browser has shown a client certificate. */
  readonly hasCertificate: boolean;
  /** The name in it, while authentication is on. */
  readonly named?: { readonly name: string; readonly isUser: boolean };
}

const answerMsMax = 2_500;

let last: Settings | undefined;

/** Returns the last answer. The page starts only when it has one. */
export function settings(): Settings {
  return last!;
}

/** Asks the serving member again. Returns false if it does not answer. */
export async function refreshSettings(): Promise<boolean> {
  try {
    const response = await fetch("settings", { signal: AbortSignal.timeout(answerMsMax) });
    if (response.ok) last = (await response.json()) as Settings;
    return response.ok;
  } catch {
    return false;
  }
}

/** The `credentials` option of a request to another origin. The Fetch standard sends a client certificate there only together with cookies. */
export function credentialsFor(url: string): "include" | "omit" {
  return settings().hasCertificate && url.startsWith("https:") ? "include" : "omit";
}
