/** What the member says about this page and its connection (src/extensions/dashboard/pages.ts). */

interface Settings {
  readonly readOnly: boolean;
  /** The browser has shown a client certificate. */
  readonly hasCertificate: boolean;
  /** The name in it, while authentication is on. */
  readonly named?: { readonly name: string; readonly isUser: boolean };
}

let last: Settings | undefined;

/** Returns the last settings if the member does not answer. The first call rejects then. */
export async function loadSettings(): Promise<Settings> {
  try {
    last = (await (await fetch("settings")).json()) as Settings;
  } catch (error) {
    if (last === undefined) throw error;
  }
  return last;
}

/** The `credentials` option of a request to another origin. The Fetch standard sends a client certificate there only together with cookies. */
export function credentialsFor(url: string): "include" | "omit" {
  return last?.hasCertificate && url.startsWith("https:") ? "include" : "omit";
}
