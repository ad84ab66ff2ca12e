#!/bin/bash
# Becomes the first process of a sealed machine: boot.sh SEAL HOSTNAME. The caller has created new namespaces.
# The root file system is an overlay in memory over SEAL/lower. Everything else that is shared with the real machine is
# read-only.
set -eu
seal=$1
[ $$ = 1 ] || { echo "boot.sh must run in new namespaces" >&2; exit 1; }

overlay() { # lower directory, mount point
	local layer
	layer=$(mktemp -d "$seal/scratch/layer.XXXXXX")
	mkdir -p "$layer/upper" "$layer/work" "$2"
	mount -t overlay overlay -o "lowerdir=$1,upperdir=$layer/upper,workdir=$layer/work" "$2"
}

mount -t tmpfs -o mode=755 tmpfs "$seal/scratch"
root=$seal/scratch/root
overlay "$seal/lower" "$root"
cd "$root"
overlay "$seal/repository" src
mkdir -p opt/manual
mount --bind "$seal" opt/manual
for part in lower repository peers page panda; do
	mount --rbind "$seal/$part" "opt/manual/$part"
done

mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs tmpfs tmp
mount -t tmpfs tmpfs var/tmp
mount -t tmpfs -o mode=755 tmpfs dev
mkdir dev/pts dev/shm run/lock run/manual
mount -t tmpfs tmpfs dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
cp -a /dev/{null,zero,full,random,urandom,tty} dev
ln -s pts/ptmx dev/ptmx
mount -t proc proc proc
for part in proc/{sys,irq,bus,sysrq-trigger}; do
	[ ! -e $part ] || mount --bind -o ro $part $part
done
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
pivot_root . mnt
umount -l /mnt
cd /

# From here on, no path leads to the real machine. Remove its services and its settings of the servers.
rm -rf /etc/systemd/system /etc/rc?.d/* /lib/systemd/system/*.target.wants /etc/fstab /var/log/journal \
	/etc/{panda,mysql,my.cnf} /var/lib/{panda,mysql,redis/*} /usr/sbin/policy-rc.d
if grep -qs '^/opt' /etc/ld.so.conf.d/*.conf; then # Debian's unit for Redis may load libraries only from /usr/lib
	sed -i '\,^/opt,d' /etc/ld.so.conf.d/*.conf
	ldconfig -X
fi
find /lib/systemd/system-generators -mindepth 1 ! -name systemd-sysv-generator -delete
mkdir -p /etc/systemd/system /lib/systemd/system/sysinit.target.wants /home/operator
ln -s ../systemd-journald.service /lib/systemd/system/sysinit.target.wants/
ln -s /dev/null /etc/systemd/system/systemd-journald-audit.socket
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id # without one, systemd would enable every unit
echo "$2" >/etc/hostname
printf '127.0.0.1 localhost\n::1 localhost\n' >/etc/hosts
install -m 755 /opt/manual/panda /usr/local/bin/panda
install -m 755 /src/appliance/manual/testdata/sudo.sh /usr/local/bin/sudo
ip link set lo up
exec env -i container=manual setpriv --bounding-set -sys_time,-sys_module,-sys_rawio,-syslog \
	/lib/systemd/systemd --unit=multi-user.target
