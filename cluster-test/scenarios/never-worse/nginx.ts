/** nginx in front of a cluster, with its default balancing and failure detection. Its clients speak plain text. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Access, credentialsOf } from "../../../test/support/clients/access.js";
import { freePorts } from "../../../test/support/network/ports.js";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import { makeTempDir } from "../../../test/support/temp-dir.js";

export type Protocol = "grpc" | "json";

export interface Nginx extends AsyncDisposable {
  readonly endpoints: Readonly<Record<Protocol, string>>;
}

/** `upstreams`: the members, and the certificate that nginx shows them. `directives` are added for both protocols. */
export async function startNginx(
  upstreams: Readonly<Record<Protocol, Access>>,
  directives = "",
): Promise<Nginx> {
  const { path, remove } = await makeTempDir("nginx");
  const [grpc, json] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`) as [string, string];
  const pass = async (protocol: Protocol, module: string, scheme: string): Promise<string> => {
    const { certPem, keyPem } = credentialsOf(upstreams[protocol]);
    if (certPem === "") return `${module}_pass ${scheme}://${protocol};`;
    const file = join(path, `${protocol}.pem`);
    await writeFile(file, certPem + keyPem);
    return `${module}_pass ${scheme}s://${protocol}; ${module}_ssl_certificate ${file}; ${module}_ssl_certificate_key ${file};`;
  };
  const upstream = (protocol: Protocol): string =>
    `upstream ${protocol} { ${upstreams[protocol].endpoints.map((at) => `server ${at};`).join(" ")} }`;
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const settings = `
    daemon off; master_process off; pid ${path}/pid; error_log stderr notice;
    events {}
    http {
      access_log off;
      ${temporary.map((name) => `${name}_temp_path ${path};`).join(" ")}
      # Idle watches outlast the default of a minute.
      client_body_timeout 1h; grpc_read_timeout 1h; proxy_read_timeout 1h;
      proxy_http_version 1.1; proxy_buffering off;
      ${directives}
      ${upstream("grpc")}
      ${upstream("json")}
      server { listen ${grpc} http2; location / { ${await pass("grpc", "grpc", "grpc")} } }
      server { listen ${json}; location / { ${await pass("json", "proxy", "http")} } }
    }`;
  await writeFile(join(path, "nginx.conf"), settings);
  const process = new TestProcess("nginx", ["-e", "stderr", "-c", join(path, "nginx.conf")]);
  const stop = async (): Promise<void> => {
    await process.kill();
    await remove();
  };
  try {
    // It logs this after it has opened its ports.
    await process.stderr.waitFor("its event method", (line) => line.includes("event method"));
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoints: { grpc, json }, [Symbol.asyncDispose]: stop };
}
