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
        return {
          endpoints: fleetLockEndpoints("/fleetlock", lock, context),
          // These are the paths of airlock.
          ownPort: {
            urls: settings.listenUrls,
            endpoints: new Map([
              ...fleetLockEndpoints("", lock, context),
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
