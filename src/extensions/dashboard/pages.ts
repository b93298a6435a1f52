/**
 * Serves the files of the dashboard (`dashboard/`). The page does everything through the JSON API, with the permissions
 * of its user. It sets no cookie that another site could use.
 */
import { gzipSync } from "node:zlib";
import { onlyGet, respond } from "../../http2/http/respond.js";
import type { HttpRequest, HttpResponse } from "../../http2/server/server-contract.js";
import { connectionIdentity } from "../../http2/tls/connection-identity.js";
import type { Member } from "../../member/contract.js";
import type { Endpoint } from "../../net/api/http/health.js";

interface DashboardOptions {
  /** Offer nothing that changes the cluster. Users and their permissions are what prevents it. */
  readonly readOnly: boolean;
  /** index.html, app.js, worker.js and style.css */
  readonly files: ReadonlyMap<string, Buffer>;
  /** Samples of the last hour that came after a time, as JSON. */
  readonly load: (afterMs: number) => string;
}

const types: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
};

export function dashboardEndpoints(
  member: Member,
  { readOnly, files, load }: DashboardOptions,
): ReadonlyMap<string, Endpoint> {
  const endpoints = new Map<string, Endpoint>();
  for (const [name, content] of files) {
    /** Made at the first request: a third of the size. */
    let compressed: Buffer | undefined;
    const endpoint: Endpoint = async (request, response) => {
      if (!onlyGet(request, response, "HEAD")) return;
      protect(response, member);
      response.setHeader("Vary", "Accept-Encoding");
      const type = types[name.split(".").at(-1)!]!;
      if (/\bgzip\b/.test(String(request.headers["accept-encoding"]))) {
        compressed ??= gzipSync(content);
        response.setHeader("Content-Encoding", "gzip");
        respond(response, 200, type, compressed);
      } else respond(response, 200, type, content);
    };
    endpoints.set(`/dashboard/${name === "index.html" ? "" : name}`, endpoint);
  }
  endpoints.set("/dashboard", async (_request, response) => {
    response.setHeader("Location", "/dashboard/");
    respond(response, 301, types.html!, "");
  });
  for (const [path, content] of [
    [
      "/dashboard/settings",
      (request: HttpRequest) =>
        JSON.stringify({ readOnly, ...membersOf(member), ...loginOf(request, member) }),
    ],
    ["/dashboard/load", (_: HttpRequest, query: URLSearchParams) => load(Number(query.get("after")) || 0)],
  ] as const)
    endpoints.set(path, async (request, response, query) => {
      if (!onlyGet(request, response, "HEAD")) return;
      protect(response, member);
      respond(response, 200, "application/json", content(request, query));
    });
  return endpoints;
}

/** The page continues at another voter if this member falls silent. Its policy has these URLs too, and the metrics have the id. */
function membersOf({ clusterId, memberId, cluster }: Member) {
  const others = cluster.members().filter(({ id, isLearner }) => id !== memberId && !isLearner);
  return {
    clusterId: String(clusterId),
    memberId: String(memberId),
    isLeaderless: cluster.isWithoutLeader || cluster.isCutOff,
    otherUrls: others.flatMap(({ clientUrls }) => clientUrls.filter(isWebOrigin)),
  };
}

/** A page cannot see which certificate its browser has shown. */
function loginOf({ socket, certificateName: name }: HttpRequest, { access: { auth } }: Member) {
  return {
    hasCertificate: connectionIdentity(socket).certificate !== undefined,
    named: auth.enabled && name !== undefined ? { name, isUser: auth.user(name) !== undefined } : undefined,
  };
}

/** The page may talk to the members of this cluster and to nobody else, and no other page may show it in a frame. */
function protect(response: HttpResponse, member: Member): void {
  const members = member.cluster.members().flatMap(({ clientUrls }) => clientUrls.filter(isWebOrigin));
  const sockets = members.map((url) => url.replace("http", "ws"));
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    `connect-src 'self' ${[...members, ...sockets].join(" ")}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ];
  response.setHeader("Content-Security-Policy", policy.join("; "));
  response.setHeader("X-Frame-Options", "DENY");
  response.setHeader("X-Content-Type-Options", "nosniff");
  response.setHeader("Referrer-Policy", "no-referrer");
  response.setHeader("Cross-Origin-Opener-Policy", "same-origin");
  response.setHeader("Cache-Control", "no-cache");
}

/** A URL of a member is its own text: it must not bring further rules into the policy. */
function isWebOrigin(url: string): boolean {
  return /^https?:\/\/[\w.:[\]-]+$/.test(url);
}
