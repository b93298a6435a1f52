/** The folders behind the volumes of pods. */
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import type { Mirror } from "../../../cluster-test/kubernetes/mirror.js";
import type { KubeObject } from "../../../cluster-test/kubernetes/objects.js";
import type { Pod, Volume } from "./objects.js";

type Files = Readonly<Record<string, string>>;

export class Volumes {
  constructor(
    private readonly directory: string,
    private readonly secrets: Mirror<KubeObject>,
    private readonly configMaps: Mirror<KubeObject>,
  ) {}

  claim(name: string): string {
    return join(this.directory, name);
  }

  /** The decoded values. None if the Secret is missing. */
  secret(name: string): Files {
    const entries = Object.entries(this.secrets.objects.get(name)?.data ?? {});
    return Object.fromEntries(entries.map(([key, value]) => [key, atob(value)]));
  }

  /** Waits for the volume's source, and returns a folder that follows it. */
  async mount(pod: Pod, { name, persistentVolumeClaim, configMap, secret }: Volume): Promise<string> {
    const folder = this.claim(persistentVolumeClaim?.claimName ?? `${pod.metadata.uid}-${name}`);
    mkdirSync(folder, { recursive: true });
    chownSync(folder, 0, pod.spec.securityContext.fsGroup);
    chmodSync(folder, 0o2775);
    const { configMaps, secrets } = this;
    if (configMap !== undefined) {
      await configMaps.until(() => configMaps.objects.has(configMap.name));
      follow(folder, configMaps, () => configMaps.objects.get(configMap.name)?.data ?? {});
    } else if (secret !== undefined) {
      await secrets.until(() => secret.optional === true || secrets.objects.has(secret.secretName));
      follow(folder, secrets, () => {
        const all = this.secret(secret.secretName);
        return secret.items
          ? Object.fromEntries(secret.items.map(({ key, path }) => [path, all[key]!]))
          : all;
      });
    }
    return folder;
  }
}

function follow(folder: string, source: Mirror<KubeObject>, files: () => Files): void {
  let written = "";
  const update = (): void => {
    const current = JSON.stringify(files());
    if (current !== written) project(folder, files());
    written = current;
  };
  source.observe(update);
  update();
}

/** As a kubelet does it: each file is a link through `..data`, which changes in one step. */
function project(folder: string, files: Files): void {
  const version = mkdtempSync(join(folder, "..version-"));
  chmodSync(version, 0o755);
  for (const [name, content] of Object.entries(files)) writeFileSync(join(version, name), content);
  symlinkSync(basename(version), join(folder, "..next"));
  renameSync(join(folder, "..next"), join(folder, "..data"));
  for (const name of Object.keys(files))
    if (!existsSync(join(folder, name))) symlinkSync(`..data/${name}`, join(folder, name));
  for (const name of readdirSync(folder)) if (!existsSync(join(folder, name))) unlinkSync(join(folder, name));
}
