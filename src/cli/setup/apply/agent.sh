# shellcheck shell=bash disable=SC2016,SC2317
# (Text in single quotes is for another shell, and the verbs are called by their names.)
#
# The program that `setup apply` runs as root on each host, for as long as its SSH session lasts. It is a constant: addresses, names and
# files reach it as data on standard input, and it evaluates none of them. It decides nothing.
#
# A request is a line "VERB COUNT", and for each of its inputs a line "NAME SIZE" and the bytes. An answer is the verb's output, and a
# line "MARK STATUS". The first answer is that of the lock.

# agent.ts defines these.
: "${etc:?}" "${stage:?}" "${started:?}" "${fingerprint_command:?}" "${program_command:?}" "${silence_seconds:?}" "${busy_status:?}"

set -u
umask 077
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
cd / || exit

# The inputs of one request.
work=/run/quorate-setup
# The new package, for one session. /var and /run may forbid programs.
unpacked=/usr/lib/quorate-setup
# What outlasts a session.
record=/var/lib/quorate-setup
# What the last change has replaced, until that change is proved.
trial=$record/trial

input() { cat "$work/$1"; }
has() { [ -e "$work/$1" ]; }
fail() { echo "$*"; exit 1; }
journal() { echo "$admin: $*" | systemd-cat -t quorate-setup; }
text() { if [ -f "$2" ]; then echo "text $1 $(head -c 300000 "$2" | base64 -w 0)"; fi; }
flag() { if "${@:2}"; then echo "$1 yes"; fi; }
is_filled() { [ -n "$(ls -A -- "$1" 2>/dev/null)" ]; }
get() {
  timeout 3 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n" "$2" >&3 && cat <&3' \
    "$(input address)" "$(input port)" "$1" 2>/dev/null || true
}
# An uninstalled unit cannot be stopped.
stop() { if systemctl cat quorate >/dev/null 2>&1; then systemctl "$@" quorate; fi; }

has_user() { getent passwd quorate >/dev/null; }
# Root must not follow the links that the member's user, or another owner of the data directory, could make.
as_member() { setpriv --reuid quorate --regid quorate --init-groups "$@"; }
as_owner() { setpriv --reuid "$(stat -L -c %u "$data")" --regid "$(stat -L -c %g "$data")" --clear-groups "$@"; }

# Runs a program of the new package, or else of the installed one, with the member's user, environment and new files. The environment is
# on standard input, because it has secrets.
run_staged() {
  local root='' user=() group=root arguments
  [ ! -d "$unpacked/root" ] || root=$unpacked/root
  if has_user; then user=(as_member); group=quorate; fi
  install -d -m 770 -g $group "$stage" "$stage/data"
  chmod 750 "$stage"
  install -m 640 -g $group -t "$stage" "$work"/files/*
  mapfile -d '' arguments <"$work/arguments"
  "${user[@]}" timeout "$(input seconds)" env -i PATH="$PATH" \
    bash -c 'while IFS= read -r -d "" variable; do export -- "$variable"; done; exec "$@"' - \
    "$root/usr/lib/quorate/bin/$1" "${@:2}" "${arguments[@]}" <"$work/environment"
}

# Into a folder of the data directory, which may be a mount point. The member's own folder is last, so an interruption leaves it visible.
move_data() {
  [ -d "$data" ] || return 0
  as_owner bash -ec 'cd -- "$0"; shopt -s nullglob
    for name in "$1"/member?* "$1"/given-up* "$1"/agreement* "$1"/member; do
      if [ -e "$name" ]; then mkdir -p "$2"; mv -T -- "$name" "$2/${name##*/}"; fi
    done' "$data" "$1" "$2"
}

# Called while the member still runs, which would otherwise stay down for as long as an unattended upgrade takes.
need_dpkg() { ! has with-package || dpkg --set-selections </dev/null || exit "$busy_status"; }
run_dpkg() { (umask 022; DEBIAN_FRONTEND=noninteractive dpkg --install --force-confold "$1"); }
note_package() { echo "$1 $(sh -c "$program_command")" >$record/package; }
install_package() {
  has with-package || return 0
  run_dpkg $unpacked/quorate.deb
  mkdir -p $record
  note_package "$(sha256sum <$unpacked/quorate.deb | cut -c -64)"
}
install_files() { sh "$1/install" --only-files; }

# Makes a package of the installed one, whose file may be gone. dpkg would take a packed /etc/default/quorate for an unedited one.
repack() (
  umask 022
  tree=$unpacked/earlier
  rm -rf $tree
  mkdir -p $tree/DEBIAN
  dpkg-query --listfiles quorate | while IFS= read -r path; do
    if [[ $path == /* && $path != /etc/* && -f $path ]]; then echo "${path#/}"; fi
  done | tar -c -C / -T - | tar -x -C $tree
  dpkg-query --status quorate | sed '/^\(Status\|Conffiles\|Config-Version\):/d; \|^ /etc/|d' >$tree/DEBIAN/control
  for script in preinst postinst prerm postrm; do
    if dpkg-query --control-show quorate $script >$tree/DEBIAN/$script 2>/dev/null; then chmod 755 $tree/DEBIAN/$script; else rm $tree/DEBIAN/$script; fi
  done
  dpkg-deb -Znone --build $tree "$1" >/dev/null
)

# Keeps what the request replaces, before it changes anything. $1: "reload" or "restart".
begin_trial() {
  local file name
  rm -rf $trial $trial.part
  has before || return 0
  mkdir -p $trial.part/{files,added}
  cp "$work/before" $trial.part/
  touch "$trial.part/$1"
  for file in "$work"/files/*; do
    name=${file##*/}
    case $name in
      history | install) ;;
      *) if [ -e "$etc/$name" ]; then cp -- "$etc/$name" $trial.part/files/; else touch "$trial.part/added/$name"; fi ;;
    esac
  done
  cp "$work/files/install" $trial.part/files/
  if has with-package; then
    repack $trial.part/quorate.deb
    if [ "$(cut -d ' ' -f 2 $record/package 2>/dev/null)" = "$(sh -c "$program_command")" ]; then cp $record/package $trial.part/; fi
  fi
  find $trial.part -exec sync {} +
  mv -T $trial.part $trial
  sync $record
}

do_settings() {
  for name in settings bucket members; do text $name.env "$etc/$name.env"; done
  text default /etc/default/quorate
  echo "text unit $(systemctl show --value --property=Environment quorate | base64 -w 0)"
}

do_observe() {
  if [ -f "$etc/history" ]; then echo "history $(head -n 1 "$etc/history") $(tail -n 1 "$etc/history")"; fi
  for name in settings.env peer-ca.crt generation; do text $name "$etc/$name"; done
  for name in applied formed; do text $name $record/$name; done
  text trial $trial/before
  if [ -d "$etc" ]; then (cd "$etc" && find . -maxdepth 1 -type f -exec sha256sum {} + | sed 's/^/file /'); fi
  if [[ $(dpkg-query --status quorate 2>/dev/null) == *"ok installed"* ]]; then
    echo "program $(sh -c "$program_command")"
    if [ -f $record/package ]; then echo "package $(cat $record/package)"; fi
  fi
  systemctl show --property=ActiveState,SubState,Job,UnitFileState quorate | tr '=' ' '
  as_member timeout 3 sh -c '[ "$(sh -c "$0")" = "$(cat "$1")" ]' "$fingerprint_command" "$started" >/dev/null 2>&1 || echo "due yes"
  grep -asz ^ETCD_INITIAL_CLUSTER= "/proc/$(systemctl show --value --property=MainPID quorate)/environ" | tr '=\0' ' \n'
  echo "text ready $(get '/readyz?exclude=takes_writes' | head -c 4000 | base64 -w 0)"
  get /metrics | grep -aE '^(etcd_server_is_leader|etcd_debugging_mvcc_current_revision) ' || true
  # After the probe, because a member that is ready by then has its data.
  flag data is_filled "$(input log-dir)"
  flag new-data is_filled "$(input new-log-dir)"
  flag unserved test -e $record/unserved
  for link in "$record"/set-aside/*; do
    if [ -d "$link/member" ]; then echo "set-aside ${link##*/}"; fi
  done
  for home in /root /home/*; do
    if [ -f "$home/$(input address)/peer.key" ]; then echo "copy $home"; fi
  done
}

do_fetch() {
  for name in history generation {settings,members,bucket}.env {ca,peer-ca,server,peer}.crt revoked.crl fleetlock-secrets.txt; do
    text "$name" "$etc/$name"
  done
}

do_log() { journalctl --unit quorate --lines 8 --output cat --no-pager; }

do_unpack() {
  rm -rf $unpacked/root
  [ "$(dpkg-deb --field $unpacked/quorate.deb Package)" = quorate ] || fail "the package is not quorate"
  [ "$(dpkg-deb --field $unpacked/quorate.deb Architecture)" = "$(dpkg --print-architecture)" ] || fail "the package is for another architecture"
  dpkg-deb --extract $unpacked/quorate.deb $unpacked/root
  chmod 755 $unpacked $unpacked/root
}

# A rollback to 0.7.0 must stay possible.
is_release_0_7() {
  local help
  help=$(run_staged etcd --help 2>&1) || true
  [[ $help == *--initial-cluster* && $help != *--check-config* ]]
}

do_check() {
  if is_release_0_7; then echo "unchecked yes"; return; fi
  run_staged etcd --check-config
}

do_claim() {
  mkdir -p $record
  [ -d "$etc" ] || install -d -m 755 "$etc"
  echo "$admin at $(date -u +%FT%TZ)" >$record/applied
  if has formed; then cp "$work/formed" $record/; sync $record/formed; fi
  install -m 644 "$work/files/history" "$etc/.history"
  sync "$etc/.history"
  mv -f "$etc/.history" "$etc/history"
}

do_reload() {
  begin_trial reload
  install_files "$work/files"
}

do_start() {
  need_dpkg
  begin_trial restart
  rm -f $record/unserved
  # A failure must not leave a member stopped that was running.
  if systemctl is-active quorate | grep -q ^activ; then trap 'systemctl start --no-block quorate' EXIT; fi
  stop stop
  install_package
  install_files "$work/files"
  systemctl enable --quiet quorate
  systemctl start --no-block quorate
}

do_confirm() {
  mv -T $trial $trial.part
  rm -r $trial.part
}

do_undo() {
  local added
  if [ -e $trial/quorate.deb ]; then touch "$work/with-package"; fi
  need_dpkg
  if [ -e $trial/restart ]; then
    trap 'systemctl start --no-block quorate' EXIT
    stop stop
  fi
  if has with-package; then
    run_dpkg $trial/quorate.deb
    # dpkg keeps the times of the files, but not their inodes.
    if [ -e $trial/package ]; then note_package "$(cut -d ' ' -f 1 $trial/package)"; fi
  fi
  install_files $trial/files
  for added in "$trial"/added/*; do
    if [ -e "$added" ]; then rm -f -- "$etc/${added##*/}"; fi
  done
  if [ -e $trial/restart ]; then systemctl start --no-block quorate; fi
  do_confirm
}

do_retire() {
  rm -rf $trial
  stop disable --now
}

do_set_aside() {
  data=$(input data-dir)
  do_retire
  if has generation; then
    mkdir -p $record/set-aside
    ln -sfT "$data/set-aside-$now" "$record/set-aside/$(input generation)"
    sync $record/set-aside
  fi
  move_data . "set-aside-$now"
  rm -f $record/unserved
  if has with-files && [ -d "$etc" ]; then mv -T "$etc" "$etc.set-aside-$now"; fi
}

do_bring_back() {
  local link folder
  link=$record/set-aside/$(input generation)
  folder=$(readlink "$link")
  data=${folder%/*}
  do_retire
  # First, because the data would otherwise pass for those of the restore.
  install_files "$work/files"
  move_data . "set-aside-$now"
  move_data "${folder##*/}" .
  as_owner rmdir --ignore-fail-on-non-empty -- "$folder"
  rm "$link"
}

do_prepare_restore() {
  data=$(input data-dir)
  # The key then has no name, so it is gone when the restore ends in any way.
  set --
  if has key; then exec 7<"$work/key"; rm "$work/key"; set -- --backup-identity-file=/proc/self/fd/7; fi
  need_dpkg
  install_package
  if [ -z "$(find "$data/" -mindepth 1 -maxdepth 1 ! -name lost+found 2>/dev/null)" ]; then install -d -m 700 -o quorate -g quorate -- "$data"; fi
  [ "$(stat -L -c %U "$data")" = quorate ] || fail "$data does not belong to the user quorate"
  if [ $# != 0 ]; then chown quorate /proc/self/fd/7; fi
  mkdir -p $unpacked
  echo "$data" >$unpacked/restoring
  as_member rm -rf -- "$data/unfinished-restore"
  # It would reuse the revisions of lost writes. A bump of the operator comes later, and wins.
  if is_release_0_7; then set -- "$@" "--bump-revision=$(date +%s)000" --mark-compacted; fi
  run_staged quorate snapshot restore --write-out=json --data-dir "$data/unfinished-restore" "$@"
}

do_restore() {
  data=$(cat $unpacked/restoring)
  need_dpkg
  do_retire
  install_package
  if is_filled "$data/member/wal"; then fail "$data has data that are not set aside"; fi
  install_files "$work/files"
  move_data . "set-aside-$now"
  touch $record/unserved
  as_member bash -ec 'cd -- "$0"; mv -T unfinished-restore/member member; sync .' "$data"
}

answer() { printf '\n%s %s\n' "$mark" "$1"; }

receive() {
  local name size file
  read -r -t "$silence_seconds" name size && [[ $name =~ ^(files/)?[[:alnum:]_][[:alnum:]_.-]*$ && $size =~ ^[0-9]+$ ]] || return 1
  if [ "$name" = package ]; then file=$unpacked/quorate.deb; else file=$work/$name; fi
  mkdir -p "$(dirname "$file")"
  head -c "$size" >"$file" && [ "$(stat -c %s "$file")" = "$size" ]
}

end_request() { rm -rf $work "$stage"; }
end_session() {
  end_request
  if [ -e $unpacked/restoring ]; then as_member rm -rf -- "$(cat $unpacked/restoring)/unfinished-restore"; fi
  rm -rf $unpacked
}

read -r mark && read -r admin || exit
exec 9<>/run/quorate-setup.lock
if ! flock -w 2 9; then echo "another \"quorate setup\" holds its lock: $(cat /run/quorate-setup.lock)"; answer 1; exit; fi
echo "$admin" >/run/quorate-setup.lock
if [ ! -d /run/systemd/system ] || ! command -v dpkg >/dev/null; then echo "it needs systemd and dpkg"; answer 1; exit; fi
trap end_session EXIT
trap exit HUP PIPE TERM
end_session
answer 0
while read -r -t "$silence_seconds" verb count; do
  [ -n "$verb" ] || continue
  [[ $verb =~ ^[a-z_]+$ && $count =~ ^[0-9]+$ ]] || exit
  for (( ; count > 0; count--)); do receive || exit; done
  now=$(date -u +%Y%m%dT%H%M%S.%NZ)
  if has journal; then journal "$(input journal)"; fi
  # Through a pipe, so that a broken connection does not interrupt the verb.
  (set -e; trap '' HUP; "do_$verb") </dev/null 2>&1 | tail -c 1000000
  status=${PIPESTATUS[0]}
  if [ "$status" != 0 ] && has journal; then journal "failed with status $status"; fi
  end_request
  answer "$status"
done
