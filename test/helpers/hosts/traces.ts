/* What a command may leave behind on a test host, read without zkops. */
import type { Host } from './host.ts'
import { LOG } from './server.ts'

const SERVER = '/proc/$(cat /run/container/pid)'
const PLACES = '/tmp /var/tmp /dev/shm /home /root /etc/zookeeper /var/lib/zookeeper /var/lib/zookeeper-log'

/** The probe runs in one session, whose processes it leaves out. A zombie has the state Z. */
const PROCESSES = `ps -eo sid=,stat=,pid=,comm= | awk -v own=$$ '$1 != own { print "process", $3, $4, ($2 ~ /Z/ ? "zombie" : "") }'`

/** A connection is complete when the server has closed it, so the query itself leaves no socket. */
const MNTR = 'exec 3<>/dev/tcp/127.0.0.1/2181; printf mntr >&3; cat <&3'
const COUNTS = 'znode_count|watch_count|ephemerals_count|global_sessions|num_alive_connections'

/** These pools start their threads on demand, up to a fixed size. */
const POOLS =
  'NIOWorkerThread|CommitProcWork|qtp|QuorumConnectio|C1.CompilerThre|Scheduler|Session-HouseKe|Connector-Sched'

/** The JVM opens jars on demand, and releases the descriptor of a closed socket only with its next network event. */
const OPEN_FILES = `ls -l ${SERVER}/fd | sed -n 's/.* -> /open /p' | grep -v -e '[.]jar$' -e '^open socket:'
ss -Htnp state listening state established state close-wait | awk '/"java"/ { print "socket", $1, $4 }' | sed 's/:[0-9]\\{5\\}$//'`

const ON_MEMBER = `${PROCESSES}
cat ${SERVER}/task/*/comm | grep -Ev '^(${POOLS})' | sed 's/^/thread /'
${OPEN_FILES}
bash -c '${MNTR}' | grep -E '^zk_(${COUNTS})[[:space:]]'
find ${PLACES} | sed 's/^/file /'`

/** The state directory is documented, and Node keeps a compile cache. */
const ON_OPERATOR = `${PROCESSES}
find /tmp /var/tmp /home /root ! -path '/home/admin/.local*' ! -path '/tmp/node-compile-cache*' | sed 's/^/file /'`

/** The processes, threads, open files, sessions, watches, znodes and files, one on each line. */
export const stateOf = (host: Host): Promise<readonly string[]> =>
  linesOf(host, host.name === 'operator' ? ON_OPERATOR : ON_MEMBER)

export const processesOf = (host: Host): Promise<readonly string[]> => linesOf(host, PROCESSES)

async function linesOf(host: Host, script: string): Promise<readonly string[]> {
  const { stdout } = await host.run(script)
  return stdout.split('\n').map((line) => `${host.name}: ${line.trim()}`)
}

/** The lines that were added and removed, with + and -. */
export function changes(before: readonly string[], after: readonly string[]): readonly string[] {
  const surplus = (lines: readonly string[], others: readonly string[]): readonly string[] => {
    const unmatched = [...others]
    return lines.filter((line) => !unmatched.includes(line) || !unmatched.splice(unmatched.indexOf(line), 1))
  }
  return [...surplus(after, before).map((line) => `+ ${line}`), ...surplus(before, after).map((line) => `- ${line}`)]
}

/**
 * The numbers of processes in a member's container, and of the server's threads and open files. Pooled threads are left
 * out, because they come and go with the load.
 */
export async function totalsOf(host: Host): Promise<{ processes: number; threads: number; openFiles: number }> {
  const counts = await host.must(`ls ${SERVER}/root/proc | grep -c '^[0-9]'
    cat ${SERVER}/task/*/comm | grep -Evc '^(${POOLS})'
    { ${OPEN_FILES}; } | wc -l`)
  const [processes, threads, openFiles] = counts.split('\n').map(Number) as [number, number, number]
  return { processes, threads, openFiles }
}

/** Returns a function that reads the warnings and errors that a server has logged since its previous call. */
export function logReader(host: Host): () => Promise<readonly string[]> {
  let seen = 0
  return async () => {
    const all = await host.run(`${LOG} | grep -E -A1 ' - (WARN|ERROR) ' --group-separator=@@`)
    const records = all.stdout
      .split(/^@@\n|^(?=.* - (?:WARN|ERROR) )/m)
      .filter((record) => / - (WARN|ERROR) /.test(record))
    const fresh = records.slice(seen)
    seen = records.length
    return fresh.map((record) => `${host.name}: ${record.trim()}`)
  }
}
