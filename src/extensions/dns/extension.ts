/** A DNS server that answers from keys in SkyDNS's schema. */
import type { Extension } from "../../server/extension.js";
import { DnsThread, dnsMetrics } from "./dns-thread.js";
import { dnsFlags, readDnsSettings } from "./settings.js";

export const dns: Extension = {
  flags: dnsFlags,
  metrics: dnsMetrics,
  check: async (values, checker) => {
    for (const { host } of readDnsSettings(values)?.listen ?? [])
      await checker.listenAddress("dns-listen", host);
  },
  configure: (values) => {
    const settings = readDnsSettings(values);
    return () => ({
      join: async (context) => {
        if (settings === undefined) return {};
        const thread = new DnsThread(settings, context);
        await thread.start();
        return thread;
      },
    });
  },
};
