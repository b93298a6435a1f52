/** The container image as a file, for `docker load`, `podman load` and `skopeo`: an OCI image layout with Docker's list beside it. */
import { createHash } from "node:crypto";
import { createWriteStream, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readSettings } from "./dockerfile.mjs";
import { buildImageRoot } from "./image-root.mjs";
import { gzip, setModes, tar } from "./tar.mjs";

/** Docker's types, because podman takes the health check from no other manifest. All tools that read OCI layouts know them. */
const types = {
  layer: "application/vnd.docker.image.rootfs.diff.tar.gzip",
  config: "application/vnd.docker.container.image.v1+json",
  manifest: "application/vnd.docker.distribution.manifest.v2+json",
};

const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");

/** Passes a stream on and adds it to `hash`. */
const hashing = (hash) =>
  async function* (stream) {
    for await (const piece of stream) {
      hash.update(piece);
      yield piece;
    }
  };

/** `program` is the folder with the program. */
export async function buildImage(program, release) {
  const { output, version, arch, time } = release;
  const work = dirname(program);
  const root = join(work, "image-root");
  buildImageRoot(program, release.system, root);
  const layout = join(work, "image");
  const blobs = join(layout, "blobs/sha256");
  mkdirSync(blobs, { recursive: true });
  const write = (mediaType, bytes) => {
    const digest = sha256(bytes);
    writeFileSync(join(blobs, digest), bytes);
    return { mediaType, digest: `sha256:${digest}`, size: bytes.length };
  };
  const writeJson = (mediaType, value) => write(mediaType, Buffer.from(JSON.stringify(value)));

  const layerFile = join(work, "layer.tar.gz");
  const unpacked = createHash("sha256");
  await tar(root, ".", release, hashing(unpacked), gzip(release), createWriteStream(layerFile));
  const layer = write(types.layer, readFileSync(layerFile));
  const created = new Date(time * 1000).toISOString();
  const config = writeJson(types.config, {
    created,
    architecture: arch,
    os: "linux",
    config: readSettings(readFileSync(join(import.meta.dirname, "../Dockerfile"), "utf8")),
    rootfs: { type: "layers", diff_ids: [`sha256:${unpacked.digest("hex")}`] },
    history: [{ created, created_by: "npm run package" }],
  });
  const manifest = writeJson(types.manifest, {
    schemaVersion: 2,
    mediaType: types.manifest,
    config,
    layers: [layer],
  });
  const name = `quorate/etcd:${version}`;
  const annotations = {
    "io.containerd.image.name": `docker.io/${name}`,
    "org.opencontainers.image.ref.name": version,
  };
  const pathOf = ({ digest }) => `blobs/${digest.replace(":", "/")}`;
  const documents = {
    "oci-layout": { imageLayoutVersion: "1.0.0" },
    "index.json": { schemaVersion: 2, manifests: [{ ...manifest, annotations }] },
    "manifest.json": [{ Config: pathOf(config), RepoTags: [name], Layers: [pathOf(layer)] }],
  };
  for (const [file, value] of Object.entries(documents))
    writeFileSync(join(layout, file), JSON.stringify(value));
  setModes(layout);
  const file = join(output, `quorate-${version}-linux-${arch}-image.tar`);
  await tar(layout, ".", release, createWriteStream(file));
  return [file];
}
