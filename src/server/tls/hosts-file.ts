/** Reverse lookups in /etc/hosts. */
import { readFile } from "node:fs/promises";
import { isIP, SocketAddress } from "node:net";

/** All names that the file has for `address`; none if it cannot be read. */
export async function namesInHostsFile(address: string, path = "/etc/hosts"): Promise<readonly string[]> {
  const text = await readFile(path, "latin1").catch(() => "");
  const wanted = canonical(address);
  return text.split("\n").flatMap((line) => {
    const [first = "", ...names] = line.replace(/#.*/, "").trim().split(/\s+/);
    return canonical(first) === wanted ? names : [];
  });
}

/** An IPv6 address has many spellings. */
function canonical(address: string): string {
  if (isIP(address) !== 6) return address;
  return new SocketAddress({ address: address.replace(/%.*/, ""), family: "ipv6" }).address;
}
