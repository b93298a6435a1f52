import { createServer } from "node:net";

const missing: ReadonlySet<string | undefined> = new Set(["EAFNOSUPPORT", "EADDRNOTAVAIL"]);

/** False if this host does not have `address`, or no IPv6 at all. It opens a free port there for a moment. */
export function hasAddress(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", (error: NodeJS.ErrnoException) => resolve(!missing.has(error.code)));
    probe.listen({ host: address, port: 0 }, () => probe.close(() => resolve(true)));
  });
}
