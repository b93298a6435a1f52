/** A DNS server that answers from keys in SkyDNS's schema. */
import type { Extension } from "../../server/extension.js";
import { DnsThread, dnsMetrics } from "./dns-thread.js";
import { dnsFlags, readDnsSettings } from "./settings.js";

export const dns: Extension = {
  flags: dnsFlags,
  metrics: dnsMetrics,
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
