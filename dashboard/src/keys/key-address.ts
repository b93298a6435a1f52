/** Each key has an address that can be sent to somebody: `#keys/` and its name, with bytes that an address cannot have as %1F. */
import { useLayoutEffect, useState } from "preact/hooks";
import { utf8 } from "../api/bytes.js";

const plainByte = /[\w./~:@!$&'()*+,;=-]/;

export function addressOf(panel: string, key: Uint8Array): string {
  const name = Array.from(key, (byte) => {
    const character = String.fromCharCode(byte);
    return plainByte.test(character) ? character : `%${byte.toString(16).padStart(2, "0")}`;
  });
  return `#${panel}/${name.join("")}`;
}

/** Undefined if the address names no key. */
function keyInAddress(panel: string): Uint8Array | undefined {
  const start = `#${panel}/`;
  const { hash } = location;
  if (!hash.startsWith(start) || hash.length === start.length) return undefined;
  const bytes: number[] = [];
  for (const [part] of hash.slice(start.length).matchAll(/%[\da-f]{2}|[^%]+|%/gi)) {
    if (part.length === 3 && part[0] === "%") bytes.push(Number.parseInt(part.slice(1), 16));
    else for (const byte of utf8(part)) bytes.push(byte);
  }
  return Uint8Array.from(bytes);
}

/** The key that the address of this panel names now. */
export function useKeyInAddress(panel: string): Uint8Array | undefined {
  const [key, setKey] = useState(() => keyInAddress(panel));
  // An ordinary effect runs after the next frame, and would miss a change until then.
  useLayoutEffect(() => {
    const onHash = (): void => setKey(keyInAddress(panel));
    addEventListener("hashchange", onHash);
    return () => removeEventListener("hashchange", onHash);
  }, [panel]);
  return key;
}

export function goTo(panel: string, key: Uint8Array | undefined): void {
  location.hash = key === undefined ? panel : addressOf(panel, key);
}
