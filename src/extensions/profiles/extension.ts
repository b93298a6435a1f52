/** `--enable-pprof`: profiles of the process at /debug/pprof/, at the client URLs, as in etcd. */
import { shownCommandLine } from "../../base/text/shown-arguments.js";
import type { Clock } from "../../core/ports/clock.js";
import { onlyGet, respond, respondError, respondText } from "../../http2/http/respond.js";
import { ungatedEndpoints } from "../../net/api/http/gated.js";
import type { Endpoint } from "../../net/api/http/health.js";
import type { Extension } from "../../server/extension.js";
import type { Profile } from "./pprof-format.js";
import { activeResourcesProfile, ProcessProfiler } from "./profiler.js";

const folder = "/debug/pprof/";
/** How long a profile is measured, unless the client says it: as in Go. */
const secondsDefault = 30;
/** The longest measurement that a client can ask for. */
const secondsMax = 300;

export const profiles: Extension = {
  configure: (values) => {
    if (!values.bool("enable-pprof")) return () => ({});
    return async ({ clock }) => {
      const profiler = new ProcessProfiler();
      await profiler.start();
      return {
        join: () => ({ endpoints: ungatedEndpoints(pages(profiler, clock)) }),
        close: () => profiler.stop(),
      };
    };
  },
};

function pages(profiler: ProcessProfiler, clock: Clock): ReadonlyMap<string, Endpoint> {
  const profile =
    (take: (query: URLSearchParams) => Promise<Profile | undefined>): Endpoint =>
    async (request, response, query) => {
      if (!onlyGet(request, response)) return;
      const taken = await take(query);
      if (taken === undefined)
        return respondError(response, 500, "Could not enable CPU profiling: cpu profiling already in use");
      const { encodeProfile } = await import("./pprof-format.js");
      respond(response, 200, "application/octet-stream", encodeProfile(taken));
    };
  const named: Readonly<Record<string, Endpoint>> = {
    profile: profile((query) => {
      const asked = Number(query.get("seconds") ?? secondsDefault);
      const seconds = asked > 0 ? Math.min(asked, secondsMax) : secondsDefault;
      return profiler.cpu(new Promise((resolve) => clock.after(1_000 * seconds, resolve)));
    }),
    heap: profile(() => profiler.heap()),
    allocs: profile(() => profiler.heap()),
    goroutine: profile(async () => activeResourcesProfile()),
    cmdline: async (_request, response) => respondText(response, 200, shownCommandLine().join("\0")),
  };
  const index: Endpoint = async (request, response) => {
    if (!onlyGet(request, response)) return;
    const links = Object.keys(named).map((name) => `<li><a href="${name}">${name}</a></li>`);
    const body = `<!doctype html><title>${folder}</title><ul>${links.join("")}</ul>\n`;
    respond(response, 200, "text/html; charset=utf-8", body);
  };
  return new Map([
    [folder, index],
    ...Object.entries(named).map(([name, page]) => [folder + name, page] as const),
  ]);
}
