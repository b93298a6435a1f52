/**
 * The script in the folder of each host, which admins, Ansible and `setup apply` all run. A drop-in loads the settings, so
 * /etc/default/quorate stays the operator's and dpkg's.
 */
import { generationFile, historyFile } from "./history.js";
import { installedFolder } from "./settings.js";

/**
 * The files that take effect by a restart. A member reloads keys and CAs too, but only a restart ends the connections that the old ones
 * have admitted, and shows that the new ones pass the handshakes with all other members.
 */
const restartPatterns = ["*.env", "*.txt", "*.key", "*ca.crt", generationFile];

export function needsRestart(name: string): boolean {
  return restartPatterns.some((pattern) =>
    pattern.startsWith("*") ? name.endsWith(pattern.slice(1)) : name === pattern,
  );
}

/** Prints what tells one version of a file from the next, without the right to read it. */
const identify = "stat -c %i-%.9Y";
export const programCommand = `${identify} /usr/lib/quorate/bin/etcd`;
const restartPaths = restartPatterns.map((pattern) => `${installedFolder}/${pattern}`).join(" ");
/** A member with data does not need the list of members. */
const listVariable = "ETCD_INITIAL_CLUSTER";

export function withoutMemberList(settings: string): string {
  return settings.replace(new RegExp(`^${listVariable}=.*$`, "gm"), "");
}

/**
 * Prints a digest of all that a member reads only at its start. Each start records it, so a restart that is due is never forgotten.
 * It runs as the member's user, because it gets the member's environment.
 */
export const fingerprintCommand = `{ ${programCommand} /etc/default/quorate; sha256sum ${restartPaths} | grep -vF /settings.env; grep -anv ^${listVariable}= ${installedFolder}/settings.env; } 2>/dev/null | LC_ALL=C sort | sha256sum`;
export const startedFile = "/run/quorate/started";

export const installScript = `#!/bin/sh
# Installs this folder as ${installedFolder}, and starts the member the first time. Run it as root on its host, after each change.
# With --only-files, it checks and starts nothing: "quorate setup apply" does that itself.
set -eu
cd -- "$(dirname -- "$0")"
target=${installedFolder}
dropin=/etc/systemd/system/quorate.service.d/setup.conf
fail() { echo "Error: $*" >&2; exit 1; }
name_in() { grep -s ^ETCD_NAME= "$1/settings.env" || true; }
settings_in() { grep -asv ^${listVariable}= "$1/settings.env" || true; }

[ "$(id -u)" = 0 ] || fail "run this as root"
if [ "\${1-}" != --only-files ]; then
  command -v quorate >/dev/null && getent passwd quorate >/dev/null || fail "install the package quorate first"
  same=
  if [ -e $target/${historyFile} ] && [ "$(head -n 1 $target/${historyFile})" = "$(head -n 1 ${historyFile})" ]; then
    grep -qxF -e "$(tail -n 1 $target/${historyFile})" ${historyFile} ||
      fail "this host has changes that this folder lacks, so it is from an old copy of the directory"
    [ "$(name_in .)" != "$(name_in $target)" ] || same=yes
  fi
  for key in server.key peer.key; do
    [ -e $key ] || [ -e $target/$key ] || fail "$key is missing"
    [ -n "$same" ] || [ ! -e $key ] || [ ! -e $target/$key ] || cmp -s $key $target/$key ||
      fail "$target/$key is another key, so this folder may be for another host or cluster." \\
        "If it is the right one, stop the member, and move $target and its data in /var/lib/quorate away"
  done
  # With this file, the old data would pass for restored ones.
  [ ! -e $target/settings.env ] || [ "$(grep -s . ${generationFile})" = "$(grep -s . $target/${generationFile})" ] ||
    fail "a restore lies between this host and this folder. Run quorate setup apply," \\
      "or stop the member, and move $target and its data in /var/lib/quorate away"
fi

mkdir -p -m 755 $target "\${dropin%/*}"
# A later "quorate setup apply" must not undo what is installed by hand.
[ "\${1-}" = --only-files ] || rm -rf /var/lib/quorate-setup/trial
cat >$dropin.part <<'END'
[Service]
EnvironmentFile=
EnvironmentFile=${installedFolder}/settings.env
EnvironmentFile=-${installedFolder}/bucket.env
EnvironmentFile=-${installedFolder}/members.env
EnvironmentFile=-/etc/default/quorate
RuntimeDirectory=quorate
ExecStartPre=-/bin/sh -c '${fingerprintCommand.replaceAll("%", "%%")} >${startedFile}'
END
chmod 644 $dropin.part
mv -f $dropin.part $dropin
systemctl daemon-reload

# All files are on the disk before the first takes effect, so that a key and its certificate change together.
changed=
replaced=/var/lib/quorate-setup/replaced-$(date -u +%Y%m%dT%H%M%S.%NZ)
rm -rf $target/.new
mkdir -m 700 $target/.new
for file in *; do
  case $file in
    settings.env) [ "$(settings_in .)" = "$(settings_in $target)" ] || changed=yes ;;
    ${restartPatterns.join(" | ")}) cmp -s "./$file" "$target/$file" || changed=yes ;;
  esac
  # A key or a setting that was changed on this host may have no other copy.
  case $file in *.key | settings.env | members.env)
    [ ! -e "$target/$file" ] || cmp -s "./$file" "$target/$file" || install -D -m 600 "$target/$file" "$replaced/$file" ;;
  esac
  install -m 640 -o root -g quorate "./$file" $target/.new/
done
sync $target/.new/*
mv -f $target/.new/* $target/
rmdir $target/.new
sync $target

[ "\${1-}" != --only-files ] || exit 0
if ! systemctl is-enabled --quiet quorate; then
  systemctl enable --quiet quorate
  systemctl restart --no-block quorate
  echo "The member starts."
elif [ -n "$changed" ]; then
  echo "The settings or keys have changed. When the other members are ready, run: systemctl restart quorate"
else
  echo "The files are installed. A running member reloads its certificates."
fi
`;
