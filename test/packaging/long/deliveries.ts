/** Other releases for the admin host, made from the package of this checkout. */
import { ownVersion } from "../../support/releases.js";
import type { Site } from "./site.js";

/** For dpkg, a version with "+" is newer than the one without, and one with "~" older. */
const versionWith = (suffix: string): string => ownVersion.replace("-", "~") + suffix;

const unpack = (suffix: string): string => `cd; dpkg-deb --raw-extract quorate_*.deb /unpacked
  sed -i 's/^Version: .*/Version: ${versionWith(suffix)}/' /unpacked/DEBIAN/control`;

/** Replaces the package in the admin's home directory. Returns its version. */
export async function deliverPackage(site: Site, suffix: string): Promise<string> {
  await site.admin.run(
    `(${unpack(suffix)}; rm quorate_*.deb; dpkg-deb -Znone --build /unpacked .; rm -r /unpacked)`,
  );
  return versionWith(suffix);
}

/** Its member accepts the settings, and exits at its start. Returns its path. */
export async function makeBrokenPackage(site: Site): Promise<string> {
  await site.admin.run(`(${unpack("+broken")}
    sed -i '1a [ $# != 0 ] || { echo a broken build >&2; exit 1; }' /unpacked/usr/lib/quorate/bin/etcd
    dpkg-deb -Znone --build /unpacked /broken.deb; rm -r /unpacked)`);
  return "/broken.deb";
}
