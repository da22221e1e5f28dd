#!/bin/bash
# The end of init.sh on a host with services. It replaces process 1 with the machine's systemd, which starts only journald,
# sshd and, on demand, D-Bus. Kernel settings are read-only, and systemd sees no control group above the host's own.
mount --bind -o ro /proc/sys /proc/sys
mount -t sysfs -o ro sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup

units=/etc/systemd/system
rm -rf /etc/systemd/{system,*.conf.d} /lib/systemd/system/*.wants /etc/init.d/* /etc/rc?.d/* /etc/fstab /etc/machine-id \
  /var/lib/dbus/machine-id /usr/sbin/policy-rc.d /.dockerenv
find /lib/systemd/system-generators -mindepth 1 ! -name systemd-sysv-generator -delete
mkdir -p $units/{sockets,multi-user}.target.wants
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
printf '%s\n' '[Journal]' Storage=volatile ReadKMsg=no Audit=no Compress=no RateLimitBurst=0 >/etc/systemd/journald.conf
ln -s /dev/null $units/systemd-journald-audit.socket
ln -s /lib/systemd/system/{dbus,systemd-journald,systemd-journald-dev-log}.socket $units/sockets.target.wants

# As with Debian's unit, a login is part of this service unless PAM moves it, and outlives a restart of it.
cat >/lib/systemd/system/ssh.service <<UNIT
[Unit]
Description=OpenBSD Secure Shell server
[Service]
Type=notify
ExecStart=$(command -v sshd) -D -E /var/log/sshd.log
KillMode=process
UNIT
ln -s /lib/systemd/system/ssh.service $units/multi-user.target.wants

{
  until [ -S /run/systemd/private ] && systemctl start multi-user.target 2>/dev/null; do sleep 0.05; done
  report_ready
} &
exec setpriv --bounding-set -sys_module,-sys_time,-sys_rawio,-sys_boot,-syslog,-audit_control,-audit_read,-mac_admin \
  env -i container=zkops-test /lib/systemd/systemd --unit=multi-user.target --log-target=journal --show-status=no >/dev/null
