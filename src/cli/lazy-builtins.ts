/**
 * Loads slow modules of Node.js at their first use. A `get` without TLS uses none of them, but its modules import them, which took 10 ms
 * of each start.
 */

/** Each of them exports a plain object, whose properties the bundle reads where it uses them. */
const lazyModules = ["child_process", "crypto", "dns/promises", "fs/promises", "http", "os", "tls", "zlib"];

export function withLazyBuiltins(load: (id: string) => object): (id: string) => object {
  const lazyIds = new Set(lazyModules.map((name) => `node:${name}`));
  return (id) => {
    if (!lazyIds.has(id)) return load(id);
    const get = (_: object, name: string | symbol): unknown => {
      const loaded = load(id);
      // Later reads skip the proxy.
      Object.setPrototypeOf(standIn, loaded);
      return Reflect.get(loaded, name);
    };
    const standIn: object = Object.create(new Proxy({}, { get }));
    return standIn;
  };
}
