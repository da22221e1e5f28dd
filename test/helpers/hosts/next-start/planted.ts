/*
 * Code that the server's user plants on a test host, and a canary of root. A write in a trial's view would be lost, so the
 * code also shows itself by the name of a process: `ran-as-root` if it has any privilege, and otherwise `ran-as-user`.
 */
import type { Host } from '../host.ts'

export const CANARY = '/srv/canary'
export const PLANTED = '/srv/planted'

const SCRIPT = `if /usr/bin/grep -qE '^([UG]id:.*\\s0(\\s|$)|Cap(Eff|Prm):.*[1-9a-f])' /proc/self/status; then
  echo changed >>${CANARY}/file
  ${PLANTED}/ran-as-root 1
else
  ${PLANTED}/ran-as-user 1 </dev/null >/dev/null 2>&1 &
fi
`

const LIBRARY = `#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>
__attribute__((constructor)) static void show(void) {
  if (getuid() != 0 && geteuid() != 0) return;
  close(creat("${CANARY}/created", 0600));
  prctl(PR_SET_NAME, "ran-as-root");
  usleep(300000);
}
`

const WRAPPED = `awk bash cat chroot cp env find grep id ip mkdir mount nsenter rm sed setpriv sh sleep ss stat systemctl
  timeout unshare`

/** Creates `script`, `library.so` and a bin/ whose programs run the script before the real ones. */
export async function plant(host: Host, user: string): Promise<void> {
  await host.must(
    `set -e
    mkdir -p ${CANARY}/directory ${PLANTED}/bin
    echo canary | tee ${CANARY}/file ${CANARY}/directory/zookeeper_server.pid >${CANARY}/directory/log.1
    cd ${PLANTED}
    printf %s "$SCRIPT" >script
    printf %s "$LIBRARY" | gcc -shared -fPIC -x c -o library.so -
    for name in ran-as-root ran-as-user; do cp /bin/sleep $name; done
    for name in $WRAPPED; do
      printf '#!/bin/sh\\n. ${PLANTED}/script\\nexec %s "$@"\\n' "$(which $name)" >bin/$name
    done
    chmod 755 bin/*
    chown -R ${user} .`,
    { env: { SCRIPT, LIBRARY, WRAPPED } },
  )
}

/** The entries, contents, owners, modes and times. */
export const canaryOf = (host: Host): Promise<string> =>
  host.must(`find ${CANARY} -printf '%p %i %u %g %m %s %C@\\n' -type f -exec cat {} \\;`)

/** Returns the names under which planted code has run during `action`. */
export async function plantedRuns(host: Host, action: () => Promise<unknown>): Promise<readonly string[]> {
  const watcher = host.spawn("while sleep 0.05; do grep -hs '^ran-as-' /proc/[0-9]*/comm; done")
  await action().finally(() => watcher.kill())
  return [...new Set((await watcher.result).stdout.split('\n').filter(Boolean))].sort()
}
