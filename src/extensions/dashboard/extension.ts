/** The dashboard of a member: the files that the build makes out of `dashboard/`, and the load of the last hour. */

import { readFileSync } from "node:fs";
import { builtFile } from "../../base/built-file.js";
import { choiceFlag, switchFlag } from "../../base/flags/flag-spec.js";
import { ungatedEndpoints } from "../../net/api/http/gated.js";
import type { Extension } from "../../server/extension.js";
import { LoadHistory } from "./load-history.js";
import { dashboardEndpoints } from "./pages.js";

export const dashboard: Extension = {
  flags: {
    title: "Dashboard",
    flags: [
      switchFlag("enable-dashboard", "Serve the web dashboard at /dashboard/. Not in etcd."),
      choiceFlag(
        "dashboard",
        "Like --enable-dashboard; read-only hides everything that changes the cluster. Not in etcd.",
        ["off", "full", "read-only"],
        "off",
      ),
    ],
  },
  configure: (values) => {
    const mode = values.text("dashboard");
    if (mode === "off" && !values.bool("enable-dashboard")) return () => ({});
    return () => ({
      join: (context) => {
        const history = new LoadHistory(context);
        const readOnly = mode === "read-only";
        const load = (afterMs: number): string => JSON.stringify(history.after(afterMs));
        return {
          endpoints: ungatedEndpoints(
            dashboardEndpoints(context.member, { readOnly, files: dashboardFiles(), load }),
          ),
          hasPages: true,
          close: history.stop,
        };
      },
    });
  },
};

/** Reads the dashboard's files, by name. They are few and small, so they are read once. */
function dashboardFiles(): ReadonlyMap<string, Buffer> {
  return new Map(
    ["index.html", "app.js", "worker.js", "style.css"].map((name) => [
      name,
      readFileSync(builtFile("dashboard", name)!),
    ]),
  );
}
