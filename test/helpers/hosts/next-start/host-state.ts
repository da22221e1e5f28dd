/* What a trial start must leave as it is on the host of a layout, read without zkops. */
import type { Host } from '../host.ts'

const PLACES =
  '/etc /opt /usr/local /srv /data /var/lib/zookeeper* /var/log /run /tmp /var/tmp /dev/shm /home /root /mnt'
/** systemd keeps notes on every unit that has run. The list of units covers what matters of them. */
const UNWATCHED = `-path /run/log -o -path '/run/systemd/*' ! -path '/run/systemd/transient*'`
/** The live server and sshd write to these. */
const GROWING = `-path '*/version-2/*' -o -path '*/hsperfdata_*' -o -name '*.log' -o -name '*.out'`

const FILES = `find ${PLACES} -xdev \\( ${UNWATCHED} \\) -prune -o \\
  \\( ! -type f -o ${GROWING} \\) -printf 'file %p %i %u %g %m\\n' -o -printf 'file %p %i %u %g %m %s %C@\\n' 2>/dev/null`

/** The probe leaves out its own session, and D-Bus, which starts on demand. */
const PROCESSES = `ps -eo sid=,pid=,comm= | awk -v own=$$ '$1 != own && $3 != "dbus-daemon" { print "process", $2, $3 }'`
const SESSIONS = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf cons >&3; cat <&3' | grep -o 'sid=0x[0-9a-f]*,\\|est=[0-9]*'`

/** A start logs this once, and a launcher that truncates the log removes it. */
const STARTS_IN_LOGS = `{ journalctl --sync; journalctl -qa -o cat; find /var/log /opt /srv -xdev -type f \\
  \\( -name '*.log' -o -name '*.out' \\) -exec cat {} +; } | grep -a 'Reading configuration from'`

const STATE = `${PROCESSES}
${FILES}
${SESSIONS}
${STARTS_IN_LOGS}
findmnt -rn -o TARGET,FSTYPE,VFS-OPTIONS | sed 's/^/mount /'
ip -br address; ipcs; ss -Hltn
systemctl list-units --all --plain --no-legend --type service,scope,mount | grep -v ^dbus`

/** The processes, files, sessions, logged starts, mounts, addresses and units, one on each line. The server must allow `cons`. */
export async function hostStateOf(host: Host): Promise<readonly string[]> {
  const { stdout } = await host.run(STATE)
  return stdout.split('\n').map((line) => line.replaceAll(/\s+/g, ' '))
}
