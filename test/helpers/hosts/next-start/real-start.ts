/* Stops and starts the server of a layout without zkops, and finds out whether it serves. */
import type { Layout } from '../deployments/model.ts'
import type { Host } from '../host.ts'

/** zkops compares file times with a slack of two seconds. */
const MIN_AGE_SECONDS = 3
/** Only a server that neither serves nor exits takes this long. */
const START_SECONDS = 45

const zeros = (count: number): string => '\\x00'.repeat(count)
const CLOSE_SESSION = `${zeros(3)}\\x08${zeros(3)}\\x01\\xff\\xff\\xff\\xf5`
const BYTES_OF_BOTH_REPLIES = 61

/** A client that has seen this zxid opens and closes a session. Both are transactions, so the server must be able to write. */
function useSession(seenZxid: 0 | 1): string {
  const connect = `${zeros(3)}\\x2d${zeros(11)}\\x0${seenZxid}${zeros(2)}\\x75\\x30${zeros(11)}\\x10${zeros(17)}`
  const exchange = `{ printf '${connect}${CLOSE_SESSION}' >&3 && timeout 10 cat <&3; } 3<>/dev/tcp/127.0.0.1/2181`
  return `[ "$({ ${exchange}; } 2>/dev/null | wc -c)" = ${BYTES_OF_BOTH_REPLIES} ]`
}

const bash = (host: Host, script: string) => host.run('exec bash -c "$SCRIPT"', { env: { SCRIPT: script } })

/** Prints the id of the server's process. The host has its own process table. */
export const serverPid = ({ user }: Layout): string => `pgrep -u ${user} -x java`

/** Prints `/proc/PID/comm:NAME` for each process of the server's user. It works while ps or its library is damaged. */
const processNames = ({ user }: Layout): string =>
  `find /proc -maxdepth 1 -name '[0-9]*' -user ${user} -printf '%p/comm\\n' 2>/dev/null | xargs -r grep -Hs ''`

/** Writes the first transactions, after which a server with an empty tree no longer counts as serving. */
export async function writeFirstTransactions(host: Host): Promise<void> {
  const { exitCode } = await bash(host, useSession(0))
  if (exitCode !== 0) throw new Error(`${host.name} accepts no session`)
}

/** A damaged launcher may be unable to stop its server, so this also kills the process. */
export async function stopServer(host: Host, layout: Layout): Promise<void> {
  const stopUnit = layout.unit === undefined ? '' : `timeout 20 systemctl stop ${layout.unit}`
  await bash(
    host,
    `${stopUnit}
    for pid in $(${processNames(layout)} | grep -E ':(java|zkServer.sh)$' | cut -d/ -f3); do
      kill -KILL $pid
      while [ -e /proc/$pid ]; do sleep 0.05; done
    done
    systemctl reset-failed`,
  )
}

/** Starts the server as its administrator does, and returns whether it comes to serve a client with its data. */
export async function startServer(host: Host, layout: Layout, start = layout.start): Promise<boolean> {
  await host.run(`exec timeout ${START_SECONDS} sh -c "$START"`, { env: { START: start } })
  // A login and the stand-in for the broker belong to the server's user too.
  const isStarting = `${processNames(layout)} | grep -qvE ':(sshd|sleep)$'`
  const hasCrashed = layout.unit === undefined ? 'false' : `(( $(systemctl show -P NRestarts ${layout.unit}) > 0 ))`
  const { exitCode } = await bash(
    host,
    `idle=0
    until ${useSession(1)}; do
      if ${isStarting}; then idle=0; else idle=$((idle + 1)); fi
      if (( idle > 3 || SECONDS > ${START_SECONDS} )) || ${hasCrashed}; then exit 1; fi
      sleep 0.3
    done`,
  )
  return exitCode === 0
}

export async function restartServer(host: Host, layout: Layout): Promise<boolean> {
  await stopServer(host, layout)
  return startServer(host, layout)
}

/** Waits until a change of a file counts as later than the start of the server. */
export async function outlastSlack(host: Host, layout: Layout): Promise<void> {
  const age = `ps -o etimes= -p "$(${serverPid(layout)})"`
  await host.must(`while age=$(${age}) || exit; [ $age -lt ${MIN_AGE_SECONDS} ]; do sleep 0.2; done`)
}
