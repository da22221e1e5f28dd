/* Gives the user admin of a test host a sudo that asks for a password, with real PAM modules that count the attempts. */
import type { Host } from './host.ts'
import type { HostOptions } from './network.ts'

/** It has the characters that a shell, printf or `read` would alter. */
export const SUDO_PASSWORD = String.raw`kq7 'x" $HOME \n%s ä-zebra`

/** Debian 12 and conda-forge have no sudo-rs. Set this variable to its binary, and the hosts run that as sudo. */
const SUDO_RS = process.env.ZKOPS_TEST_SUDO_RS
export const SUDO_MOUNTS: HostOptions['mounts'] = SUDO_RS === undefined ? {} : { '/opt/sudo-rs': SUDO_RS }

const SCRIPT = `set -e
[ ! -e /opt/sudo-rs ] || install -m 4755 /opt/sudo-rs /usr/bin/sudo
printf 'admin:%s\\n' "$PASSWORD" | chpasswd -c SHA256 -s 1000
mkdir -p /run/faillock
printf '#!/bin/sh\\necho failed >>/var/log/sudo-failures\\n' >/usr/local/bin/count-failure
chmod 755 /usr/local/bin/count-failure
cat >/etc/pam.d/sudo <<END
auth required pam_faillock.so preauth nodelay
auth sufficient pam_unix.so nodelay
auth optional pam_exec.so seteuid quiet /usr/local/bin/count-failure
auth [default=die] pam_faillock.so authfail nodelay
account required pam_permit.so
session required pam_permit.so
END
printf '%s\\n' "Defaults secure_path=\\"$PATH\\"" 'root ALL=(ALL:ALL) ALL' "admin ALL=(ALL:ALL) $RULE" >/etc/sudoers`

/** `rule` is the end of admin's line in sudoers. */
export async function setSudo(host: Host, rule = 'ALL', password = SUDO_PASSWORD): Promise<void> {
  await host.must(SCRIPT, { env: { PASSWORD: password, RULE: rule } })
  if (SUDO_RS !== undefined) await host.must('sudo --version 2>&1 | grep sudo-rs')
}

/** The failed authentications since the last call. Three of them would lock the account. */
export async function takeFailures(host: Host): Promise<number> {
  const script =
    'touch /var/log/sudo-failures; wc -l </var/log/sudo-failures; rm -f /var/log/sudo-failures /run/faillock/*'
  return Number(await host.must(script))
}
