/** Lets machines reboot one after the other: FleetLock, with its metrics and the care for its groups. */

import { respondText } from "../../http2/http/respond.js";
import { ungatedEndpoints } from "../../net/api/http/gated.js";
import type { Endpoint } from "../../net/api/http/health.js";
import type { Extension } from "../../server/extension.js";
import { fleetLockEndpoints, requestMetrics } from "./endpoints.js";
import { FleetLock } from "./fleet-lock.js";
import { fleetMetrics, metricsUpdate } from "./metrics.js";
import { readRebootSettings, rebootFlags } from "./settings.js";
import { RebootUpkeep } from "./upkeep.js";

export const reboots: Extension = {
  flags: rebootFlags,
  metrics: { ...fleetMetrics, ...requestMetrics },
  configure: (values) => {
    const settings = readRebootSettings(values);
    return () => ({
      join: (context) => {
        const lock = new FleetLock(settings, context);
        const stopUpkeep = new RebootUpkeep(settings, context).start();
        const { secrets, listenUrls } = settings;
        const under = (base: string) => fleetLockEndpoints({ base, secrets }, lock, context);
        const hasSecret = secrets.length > 0;
        return {
          endpoints: under("/fleetlock"),
          // Without a secret, these are the paths of airlock.
          ownPort: {
            urls: listenUrls,
            isPublic: hasSecret,
            endpoints: new Map([
              ...under(""),
              ...(hasSecret ? under("/*") : []),
              ...ungatedEndpoints([["/-/healthy", healthy]]),
            ]),
          },
          prepareMetrics: metricsUpdate(settings, context),
          close() {
            stopUpkeep();
            lock.close();
          },
        };
      },
    });
  },
};

const healthy: Endpoint = async (_request, response) => respondText(response, 200, "ok\n");
