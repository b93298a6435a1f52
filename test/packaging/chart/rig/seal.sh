# Sourced by process 1 of new mount, PID and cgroup namespaces. Afterwards, only its own cgroups and network settings can be written.
[ $$ = 1 ] || { echo "not in a namespace of its own"; exit 1; }
mount --make-rprivate /
mount -t tmpfs none /run
umount --recursive --lazy /sys
mount -t sysfs none /sys
mount -o remount,bind,ro /sys
mount -t tmpfs none /sys/fs/cgroup
for controller in $CONTROLLERS; do
  mkdir /sys/fs/cgroup/$controller
  mount -t cgroup -o "${controller/systemd/none,name=systemd}" cgroup /sys/fs/cgroup/$controller
done
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
# A kubelet insists on these values, so it gets plain files that have them.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --bind /dev/null /dev/kmsg
