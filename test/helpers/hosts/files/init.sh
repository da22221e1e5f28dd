#!/bin/bash
# Process 1 of a test host: init.sh NAME [SOURCE TARGET]...
# The host's root is an overlay of the machine's, with all changes in memory. Each SOURCE is mounted read-only at TARGET.
# Prints its process id on the machine. If SYSTEMD is set, it becomes systemd. Otherwise it exits when its standard input
# closes, which ends everything on the host.
set -eu
[ "$$" = 1 ] || { echo 'init.sh must run in new namespaces' >&2; exit 1; }
name=$1
shift
files=$(dirname "$0")
read -r pid _ </proc/self/stat
umask 022

mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/upper /run/work /run/root
mount -t overlay overlay -o lowerdir=/,upperdir=/run/upper,workdir=/run/work /run/root
cd /run/root
mkdir -p var/lib/zookeeper-log
mount -t proc proc proc
for directory in dev run root home opt usr/local var/log var/lib/zookeeper-log; do mount -t tmpfs -o mode=755 tmpfs "$directory"; done
mount -t tmpfs tmpfs tmp
mkdir -p dev/pts run/sshd run/container usr/local/bin
mkdir -m 1777 dev/shm
echo $((1000000 + pid)) >run/container/uid
for device in null zero random urandom tty; do
  : >"dev/$device"
  mount --bind "/dev/$device" "dev/$device"
done
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
while [ $# -gt 0 ]; do
  if [ -d "$1" ]; then mkdir -p ".$2"; else install -D /dev/null ".$2"; fi
  mount --bind -o ro "$1" ".$2"
  shift 2
done
install -m 755 "$files/java" "$files/container" usr/local/bin
boot_systemd=$(<"$files/systemd.sh")
ln -s /opt/node/bin/node usr/local/bin
mkdir opt/zookeeper
cp -r opt/packages/bin opt/zookeeper
pivot_root . .
umount -l .
cd /
[ "$(stat -f -c %T /)" = overlayfs ]

# From here on, every path is the host's own.
hostname "$name"
rm -rf /etc/hostname /etc/hosts /etc/resolv.conf /etc/zookeeper /etc/zkops /var/lib/zookeeper /var/lib/zkops /etc/systemd/system/{zookeeper,zkops}* \
  /etc/crontab /etc/cron.d/* /var/spool/cron/crontabs/*
echo "$name" >/etc/hostname
printf '127.0.0.1 localhost\n%s\n' "$HOSTS" >/etc/hosts
printf '%s: files\n' passwd group shadow hosts services protocols >/etc/nsswitch.conf
ln -sf /usr/local/bin/java /usr/bin/java

id=61000
sed -i -E '/^(admin|zookeeper|zkops):/d' /etc/passwd /etc/group /etc/shadow
for user in admin zookeeper zkops; do
  id=$((id + 1))
  echo "$user:x:$id:$id::/home/$user:/bin/sh" >>/etc/passwd
  echo "$user:x:$id:" >>/etc/group
  echo "$user:*:::::::" >>/etc/shadow
  install -d -o "$id" -g "$id" "/home/$user"
done
rm -f /etc/sudoers
printf '%s\n' 'Defaults env_reset, !pam_session, !syslog' "Defaults secure_path=\"$PATH\"" \
  'root ALL=(ALL:ALL) ALL' 'admin ALL=(ALL:ALL) NOPASSWD: ALL' >/etc/sudoers
chmod 440 /etc/sudoers

# One key pair serves as every host's key and as the key of admin. The default key exchange is much slower.
install -d -m 700 /home/admin/.ssh
(umask 077; echo "$KEY" | tee /etc/ssh/test_key >/home/admin/.ssh/id_ed25519)
echo "$PUBLIC_KEY" >/home/admin/.ssh/authorized_keys
echo "* $PUBLIC_KEY" >/home/admin/.ssh/known_hosts
chown -R admin: /home/admin
echo 'KexAlgorithms curve25519-sha256' >/etc/ssh/ssh_config
printf '%s\n' 'HostKey /etc/ssh/test_key' 'PasswordAuthentication no' 'UsePAM no' 'MaxStartups 100' \
  'Subsystem sftp internal-sftp' "SetEnv PATH=$PATH" >/etc/ssh/sshd_config
ip link set lo up

cat >/etc/faults.nft <<'RULES'
table inet faults {
  set cut { type ipv4_addr; flags dynamic; }
  chain input { type filter hook input priority 0; }
  chain output { type filter hook output priority 0; }
}
RULES
nft -f /etc/faults.nft

report_ready() { printf '%s\n' "$pid" ready; }
[ -z "${SYSTEMD-}" ] || eval "$boot_systemd"

env -i "$(command -v sshd)" -E /var/log/sshd.log
report_ready
# While the shell waits, it reaps the orphans of the host, as systemd does. A container has its own process 1.
cat <&0 >/dev/null &
wait $!
