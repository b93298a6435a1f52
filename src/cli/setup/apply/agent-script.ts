/**
 * The program that `setup apply` runs as root on each host, for as long as its SSH session lasts. It is a constant: addresses, names and
 * files reach it as data on standard input, and it evaluates none of them.
 *
 * A request is a line "VERB COUNT", and for each of its inputs a line "NAME SIZE" and the bytes. An answer is the verb's output, and a
 * line "MARK STATUS". The first answer is that of the lock.
 */
import { generationFile, historyFile } from "../history.js";
import { fingerprintCommand, programCommand, startedFile } from "../install-script.js";
import { installedFolder } from "../settings.js";

/** The only text that the login shell sees. It has nothing that sh, csh and fish read differently. */
export const remoteCommand = `sh -c 'test "$(id -u)" = 0 && exec bash -s; exec sudo -n bash -s'`;

/** An agent that hears nothing for so long ends, and so frees the lock of an admin whose connection has broken. */
export const silenceSecondsMax = 120;

export type Verb =
  | "observe"
  | "fetch"
  | "log"
  | "claim"
  | "reload"
  | "start"
  | "restore"
  | "retire"
  | "set_aside";

const helpers = String.raw`
etc=${installedFolder} work=/run/quorate-setup package=/var/cache/quorate-setup.deb record=/var/lib/quorate-setup
input() { cat "$work/$1"; }
fail() { echo "$*"; exit 1; }
journal() { echo "$admin: $*" | systemd-cat -t quorate-setup; }
text() { if [ -f "$2" ]; then echo "text $1 $(head -c 300000 "$2" | base64 -w 0)"; fi; }
# The last assignment counts, as for systemd. $settings is the folder with those of "quorate setup".
settings=$etc
setting() {
  systemctl show --value --property=Environment quorate | tr ' ' '\n' |
    sed -n -e 's/[[:space:]]*$//' -e "s/^[[:space:]]*$1=//p" - $settings/{settings,members}.env /etc/default/quorate 2>/dev/null |
    tail -n 1 | sed -e "s/^[\"']\(.*\)[\"']$/\1/"
}
data_dir() { local dir; dir=$(setting ETCD_DATA_DIR); if [ -n "$dir" ]; then echo "$dir"; else echo /var/lib/quorate; fi; }
has_data() { [ -n "$(ls -A -- "$(data_dir)/member/wal" 2>/dev/null)$(ls -A -- "$(setting ETCD_WAL_DIR)" 2>/dev/null)" ]; }
get() {
  timeout 3 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n" "$2" >&3 && cat <&3' \
    "$(input address)" "$(input port)" "$1" 2>/dev/null || true
}
# An uninstalled unit cannot be stopped.
stop() { if systemctl cat quorate >/dev/null 2>&1; then systemctl "$@" quorate; fi; }
# Root must not follow the links that the member's user, or another owner of the data directory, could make.
as_member() { setpriv --reuid quorate --regid quorate --init-groups "$@"; }
as_owner() { setpriv --reuid "$(stat -L -c %u "$data")" --regid "$(stat -L -c %g "$data")" --clear-groups "$@"; }
find_data() {
  data=$(data_dir)
  [[ $data == /?* && -z $(setting ETCD_WAL_DIR)$(setting ETCD_CONFIG_FILE) && ! $(setting DAEMON_ARGS) =~ -(data-dir|wal-dir|config-file) ]] ||
    fail "its settings keep data outside of one data directory, so move or restore them by hand"
}
# Into a folder of the data directory, which may be a mount point. The member's own folder is last, so an interruption leaves it visible.
move_data() {
  [ -d "$data" ] || return 0
  as_owner bash -ec 'cd -- "$0"; shopt -s nullglob
    for name in member?* given-up* agreement* member; do
      if [ -e "$name" ]; then mkdir -p "$1"; mv -T -- "$name" "$1/$name"; fi
    done' "$data" "set-aside-$now"
}
check_package() {
  [ -e $package ] || return 0
  [ "$(dpkg-deb --field $package Package)" = quorate ] || fail "the package is not quorate"
  [ "$(dpkg-deb --field $package Architecture)" = "$(dpkg --print-architecture)" ] || fail "the package is for another architecture"
}
install_package() {
  [ -e $package ] || return 0
  (umask 022; DEBIAN_FRONTEND=noninteractive dpkg --install --force-confold $package)
  mkdir -p $record
  echo "$(sha256sum <$package | cut -c -64) $(${programCommand})" >$record/package
}
install_files() { sh $work/files/install --only-files; }`;

const verbs = `
do_observe() {
  if [ -f $etc/${historyFile} ]; then echo "history $(head -n 1 $etc/${historyFile}) $(tail -n 1 $etc/${historyFile})"; fi
  for name in settings.env peer-ca.crt ${generationFile}; do text $name $etc/$name; done
  text applied $record/applied
  if [ -d $etc ]; then (cd $etc && find . -maxdepth 1 -type f -exec sha256sum {} + | sed 's/^/file /'); fi
  if [[ $(dpkg-query --status quorate 2>/dev/null) == *"ok installed"* ]]; then
    echo "program $(${programCommand})"
    if [ -f $record/package ]; then echo "package $(cat $record/package)"; fi
  fi
  systemctl show --property=ActiveState,SubState,Job,UnitFileState quorate | tr = ' '
  as_member timeout 3 sh -c '[ "$(${fingerprintCommand})" = "$(cat ${startedFile})" ]' >/dev/null 2>&1 || echo "due yes"
  echo "text ready $(get '/readyz?exclude=takes_writes' | head -c 4000 | base64 -w 0)"
  get /metrics | grep -m 1 -ax 'etcd_server_is_leader 1' || true
  # After the probe, because a member that is ready by then has its data.
  if has_data; then echo "data yes"; fi
  for home in /root /home/*; do
    if [ -f "$home/$(input address)/peer.key" ]; then echo "copy $home"; fi
  done
}
do_fetch() {
  for name in ${historyFile} ${generationFile} {settings,members,bucket}.env {ca,peer-ca,server,peer}.crt revoked.crl; do
    text $name $etc/$name
  done
}
do_log() { journalctl --unit quorate --lines 8 --output cat --no-pager; }
do_claim() {
  mkdir -p $record
  mkdir -p -m 755 $etc
  echo "$admin at $(date -u +%FT%TZ)" >$record/applied
  install -m 644 $work/files/${historyFile} $etc/.${historyFile}
  sync $etc/.${historyFile}
  mv -f $etc/.${historyFile} $etc/${historyFile}
}
do_reload() { install_files; }
do_start() {
  check_package
  # A failure must not leave a member stopped that was running.
  if systemctl is-active quorate | grep -q ^activ; then trap 'systemctl start --no-block quorate' EXIT; fi
  stop stop
  install_package
  install_files
  systemctl enable --quiet quorate
  systemctl start --no-block quorate
}
do_retire() { stop disable --now; }
do_set_aside() {
  find_data
  stop disable --now
  move_data
  if [ -e $work/with-files ] && [ -d $etc ]; then mv -T $etc $etc.set-aside-$now; fi
}
do_restore() {
  # The assumed location has old backups if this host has saved its own elsewhere.
  local own; own=$(settings=/dev/null setting ETCD_BACKUP_DIR)
  if [ -e $work/assumed ] && [ -n "$own" ] && [ "$own" != "$(input assumed)" ]; then
    fail "/etc/default/quorate saves backups to $own, not to $(input assumed); choose one with "quorate setup restore --from""
  fi
  set --
  while IFS= read -r option; do set -- "$@" "$option"; done <$work/options
  # The key then has no name, so it is gone when the restore ends in any way.
  if [ -e $work/key ]; then exec 7<$work/key; rm $work/key; set -- "$@" --backup-identity-file=/proc/self/fd/7; fi
  check_package
  stop disable --now
  install_package
  settings=$work/files
  find_data
  if has_data; then fail "$data has data that are not set aside"; fi
  if [ -z "$(ls -A -- "$data" 2>/dev/null | grep -vx lost+found)" ]; then install -d -m 700 -o quorate -g quorate -- "$data"; fi
  [ "$(stat -L -c %U "$data")" = quorate ] || fail "$data does not belong to the user quorate"
  if [ -e /proc/self/fd/7 ]; then chown quorate /proc/self/fd/7; fi
  (if [ -e $settings/bucket.env ]; then set -a; . $settings/bucket.env; fi
    as_member timeout "$(input seconds)" bash -ec 'cd -- "$0"; rm -rf unfinished-restore
      quorate snapshot restore --data-dir unfinished-restore "$@"' "$data" "$@")
  # Only now, so that the host keeps its generation after a failure.
  install_files
  move_data
  as_member bash -ec 'cd -- "$0"; mv -T unfinished-restore/member member; rm -r unfinished-restore; sync .' "$data"
}`;

const main = String.raw`
answer() { printf '\n%s %s\n' "$mark" "$1"; }
receive() {
  local name size file
  read -r -t ${silenceSecondsMax} name size && [[ $name =~ ^(files/)?[[:alnum:]_][[:alnum:]_.-]*$ && $size =~ ^[0-9]+$ ]] || return 1
  if [ "$name" = package ]; then file=$package; else file=$work/$name; fi
  mkdir -p "$(dirname "$file")"
  head -c "$size" >"$file" && [ "$(stat -c %s "$file")" = "$size" ]
}
read -r mark && read -r admin || exit
exec 9<>/run/quorate-setup.lock
if ! flock -w 2 9; then echo "another \"quorate setup\" holds its lock: $(cat /run/quorate-setup.lock)"; answer 1; exit; fi
echo "$admin" >/run/quorate-setup.lock
if [ ! -d /run/systemd/system ] || ! command -v dpkg >/dev/null; then echo "it needs systemd and dpkg"; answer 1; exit; fi
clean() { rm -rf $work $package; }
trap clean EXIT
trap exit HUP PIPE TERM
clean
answer 0
while read -r -t ${silenceSecondsMax} verb count; do
  [ -n "$verb" ] || continue
  [[ $verb =~ ^[a-z_]+$ && $count =~ ^[0-9]+$ ]] || exit
  for ((; count > 0; count--)); do receive || exit; done
  now=$(date -u +%Y%m%dT%H%M%S.%NZ)
  if [ -e $work/journal ]; then journal "$(input journal)"; fi
  # Through a pipe, so that a broken connection does not interrupt the verb.
  (set -e; trap '' HUP; "do_$verb") </dev/null 2>&1 | tail -c 1000000
  status=$PIPESTATUS
  if [ $status != 0 ] && [ -e $work/journal ]; then journal "failed with status $status"; fi
  clean
  answer $status
done`;

/** The braces make bash read all of it before the first request. */
export const agentScript = `{
set -u
umask 077
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
cd /
${helpers}
${verbs}
${main}
exit
}
`;
