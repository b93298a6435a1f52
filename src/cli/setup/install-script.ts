/** The script in the folder of each host. A drop-in loads the settings, so /etc/default/quorate stays the operator's and dpkg's. */
import { installedFolder } from "./settings.js";

export const installScript = `#!/bin/sh
# Installs this folder as ${installedFolder}, and starts the member the first time. Run it as root on its host, also after a renewal.
set -eu
cd -- "$(dirname -- "$0")"
target=${installedFolder}
dropin=/etc/systemd/system/quorate.service.d/setup.conf
fail() { echo "Error: $*" >&2; exit 1; }

[ "$(id -u)" = 0 ] || fail "run this as root"
getent passwd quorate >/dev/null || fail "install the package quorate first"
for key in server.key peer.key; do
  [ -e $key ] || [ -e $target/$key ] || fail "$key is missing"
  [ ! -e $key ] || [ ! -e $target/$key ] || cmp -s $key $target/$key ||
    fail "$target/$key is another key, so this folder may be for another host or cluster. If it is the right one, move $target away"
done

mkdir -p -m 755 $target
changed=
for file in *; do
  cmp -s "$file" "$target/$file" || case $file in *.env | *.txt) changed=yes ;; esac
  install -m 600 -o quorate -g quorate "$file" "$target/$file.part"
  mv -f "$target/$file.part" "$target/$file"
done

mkdir -p -m 755 "\${dropin%/*}"
cat >$dropin <<END
[Service]
EnvironmentFile=
EnvironmentFile=$target/settings.env
EnvironmentFile=-$target/bucket.env
EnvironmentFile=-/etc/default/quorate
END
systemctl daemon-reload
if ! systemctl is-enabled --quiet quorate; then
  systemctl enable --quiet quorate
  systemctl restart --no-block quorate
  echo "The member starts."
elif [ -n "$changed" ]; then
  echo "The settings have changed. When the other members are healthy, run: systemctl restart quorate"
else
  echo "The files are installed. A running member reloads its certificates."
fi
`;
