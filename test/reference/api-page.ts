/** docs/reference/api.md, from the methods that a member serves and the comments in proto/. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Member } from "../../src/member/contract.js";
import type { Permission } from "../../src/net/api/call-row.js";
import type { ServiceMethod } from "../../src/net/api/service.js";
import { everyMethod } from "../net/api/every-method.js";
import { anchor, code, codeList, fenced, page, plain, table } from "./markdown.js";

const ownPackage = "quorate.v1";
const folder = join(import.meta.dirname, "../../proto");
const source = readdirSync(folder)
  .filter((name) => name.endsWith(".proto"))
  .sort()
  .map((name) => readFileSync(join(folder, name), "utf8"))
  .filter((text) => text.includes(`package ${ownPackage};`))
  .join("\n");

/** The services, messages and enums of our package, by name. The generated descriptors have no comments. */
const declarations = new Map(
  [...source.matchAll(/^((?:\/\/.*\n)*)(service|message|enum) (\w+) \{(?:\}|[\s\S]*?^\})/gm)].map(
    ([text, comment, kind, name]) => [name!, { text, comment: comment!, kind: kind! }],
  ),
);

const prose = (comment: string): string => plain(comment.replace(/^ *\/\/ ?/gm, "").trim());

const permissions: Record<Extract<Permission<never>, string>, string> = {
  nothing: "none",
  anyone: "none",
  name: "any user",
  admin: "role `root`",
  "its keys": "access to its keys",
};

function methodCells(
  { path, json, needs: { caller } }: ServiceMethod,
  name = path.slice(1),
): readonly string[] {
  return [
    code(name),
    codeList(json.map((end) => `/v3/${end}`)),
    typeof caller === "string" ? permissions[caller] : "depends on the request",
  ];
}

const methods = everyMethod({} as Member);

/** The declarations of these types, and of those that they contain. */
function typesText(names: readonly string[]): string {
  const reached = new Set(names.filter((name) => declarations.has(name)));
  for (const name of reached)
    for (const [, type] of declarations.get(name)!.text.matchAll(/^ +(?:repeated |optional )?(\w+) \w+ =/gm))
      if (declarations.has(type!)) reached.add(type!);
  return [...reached].map((name) => declarations.get(name)!.text).join("\n\n");
}

function serviceSection(service: string): readonly string[] {
  const { text, comment } = declarations.get(service)!;
  const rpcs = [...text.matchAll(/((?: *\/\/.*\n)*) *rpc (\w+)\((.+?)\) returns \((.+?)\)/g)].map(
    ([, about, name, ...types]) => {
      const method = methods.find(({ path }) => path === `/${ownPackage}.${service}/${name}`);
      if (method === undefined) throw new Error(`no member serves ${service}.${name}`);
      const row = [...methodCells(method, name), types.map(code).join(" → "), prose(about!)];
      return { row, types: method.json.length === 0 ? [] : types };
    },
  );
  const types = typesText(rpcs.flatMap((rpc) => rpc.types));
  return [
    `### ${service}`,
    prose(comment),
    table(
      ["RPC", "JSON path", "Permission", "Messages", "Description"],
      rpcs.map(({ row }) => row),
    ),
    types === "" ? "" : fenced(types, "proto"),
  ].filter((block) => block !== "");
}

const services = [...declarations].filter(([, { kind }]) => kind === "service").map(([name]) => name);

export const apiPage = page(
  "API",
  `A member serves gRPC and JSON on its client URLs. It has [etcd's RPCs](#rpcs-of-etcd) and [some of its own](#our-own-rpcs). The definitions are in
\`proto/\`, and gRPC reflection is on. The permissions in the tables apply while authentication is enabled.`,
  "## JSON API",
  "`POST` the request as a JSON object to the path of its RPC. Paths, encoding and errors are those of etcd's gRPC gateway.",
  fenced(
    `curl -s http://127.0.0.1:2379/v3/kv/put -d '{"key":"Z3JlZXRpbmc=","value":"aGVsbG8="}'
curl -s http://127.0.0.1:2379/v3/kv/range -d '{"key":"Z3JlZXRpbmc="}'
curl -sN http://127.0.0.1:2379/v3/watch -d '{"create_request":{"key":"Z3JlZXRpbmc="}}'`,
    "sh",
  ),
  `- Fields have their protobuf names. Bytes are base64. Responses have 64-bit integers as strings, and omit fields with default values.
- A stream answers with one line per response, \`{"result":…}\`, or \`{"error":…}\` if it fails. Its body may hold several requests. WebSockets work too.
- A failed call answers \`{"code":…,"message":…}\` with the gRPC code, and with the matching [HTTP status](errors.md#errors-of-the-api).
- To authenticate, get a token from \`/v3/auth/authenticate\` and send it in the \`Authorization\` header. A [client certificate for JSON](../operate/authentication.md#client-certificates) can name the user instead.
- \`/v3beta/\` is an alias of \`/v3/\`. \`--enable-grpc-gateway=false\` turns the JSON API off.`,
  "## Other HTTP endpoints",
  table(
    ["Path", "Purpose"],
    [
      [
        "`/version`",
        "`etcdserver`, `etcdcluster` and `storage` are the etcd version that clients expect. `quorate` and `quoratecommit` identify the release.",
      ],
      ["`/health`, `/livez`, `/readyz`", "[Health checks](../operate/monitoring.md#health-checks)"],
      ["`/metrics`", "[Metrics](metrics.md)"],
      ["`/debug/vars`", "Command line, memory and Raft status"],
      ["`/debug/pprof/`", "Profiles, with `--enable-pprof`"],
      ["`/dashboard/`", "The [dashboard](../operate/dashboard.md), with `--enable-dashboard`"],
    ],
  ),
  "## Our own RPCs",
  `The package \`${ownPackage}\` has the services ${services.map((name) => `[${name}](#${anchor(name)})`).join(", ")}.
RPCs without a JSON path are internal to replication between clusters. Field names are stable and some predate the manual's terms: a \`history\` of
the Standby service is a timeline, \`first\` is the primary, \`given_up\` are diverged writes, and \`rivals\` are other primaries.`,
  ...services.flatMap(serviceSection),
  "## RPCs of etcd",
  table(
    ["RPC", "JSON path", "Permission"],
    methods.filter(({ path }) => !path.startsWith(`/${ownPackage}.`)).map((method) => methodCells(method)),
  ),
);
