/** If this fails, a company's scanner or registry tool cannot open the image's file, or finds no distribution in it. */
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { quorateVersion } from "../../src/base/etcd/version.js";
import { condaTool } from "../support/tools/conda.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";
import { leaveOut } from "../support/vitest/leave-out.js";
import { rootRefusal } from "./debian-root.js";
import { allPackages, runOffline, succeed } from "./project.js";

const directory = tempDirForAllTests("image-tools");
let image: string;

const offline = (...command: readonly string[]) => runOffline(directory.path, ...command);
const read = (path: string): string => readFileSync(join(directory.path, path), "utf8");

interface Component {
  readonly type: string;
  readonly name: string;
  readonly purl?: string;
}

/** A scanner matches a package with Debian's advisories only if it knows the release of Debian. */
function expectDebianIn(sbom: string): void {
  const components: readonly Component[] = JSON.parse(read(sbom)).components;
  expect(components).toContainEqual(expect.objectContaining({ type: "operating-system", name: "debian" }));
  expect(components.find(({ name }) => name === "libc6")?.purl).toMatch(/distro=debian-\d+/);
  expect(components.map(({ name }) => name)).toContain("classic-level");
}

const tests = {
  async "Trivy finds the distribution and the packages"() {
    const noUpdates = ["--skip-db-update", "--skip-java-db-update", "--skip-version-check"];
    const flags = [...noUpdates, "--offline-scan", "--disable-telemetry", "--format=cyclonedx"];
    await offline(await condaTool("trivy"), "image", ...flags, `--input=${image}`, "--output=trivy.json");
    expectDebianIn("trivy.json");
  },
  async "Syft finds the distribution and the packages"() {
    const scan = ["scan", `docker-archive:${image}`, "--output=cyclonedx-json=syft.json"];
    await offline("SYFT_CHECK_FOR_APP_UPDATE=false", await condaTool("syft"), ...scan);
    expectDebianIn("syft.json");
  },
  async "crane finds each digest right"() {
    expect(await offline(await condaTool("crane"), "validate", `--tarball=${image}`)).toMatch(/^PASS/);
  },
  async "skopeo reads the file in both formats, and finds the health check in Docker's"() {
    const configOf = async (format: string) =>
      JSON.parse(await offline("skopeo", "inspect", "--config", "--raw", `${format}:${image}`)).config;
    expect(await configOf("oci-archive")).toMatchObject({ User: "65532:65532" });
    expect((await configOf("docker-archive")).Healthcheck.Test).toContain("health");
  },
  async "umoci unpacks the image, which has a licence notice for each foreign package"() {
    mkdirSync(join(directory.path, "layout"));
    await succeed(directory.path, "tar", "-xf", image, "-C", "layout");
    await offline("umoci", "unpack", `--image=layout:${quorateVersion}`, "bundle");
    const licences = "bundle/rootfs/usr/local/lib/quorate/licences";
    expect(read(`${licences}/node/LICENSE`)).toContain("Copyright Node.js contributors");
    expect(read(`${licences}/bundled-packages.txt`)).toMatch(/^== preact\n\nThe MIT License/m);
    expect(read(`${licences}/native-packages.txt`)).toContain("The LevelDB Authors");
  },
};

const refusal = await rootRefusal();
if (refusal !== undefined) leaveOut(Object.keys(tests), refusal);
else {
  beforeAll(async () => {
    const packages = await allPackages(directory.path);
    image = join(packages, readdirSync(packages).find((name) => name.endsWith("-image.tar"))!);
  });
  for (const [title, check] of Object.entries(tests)) test(title, check);
}
