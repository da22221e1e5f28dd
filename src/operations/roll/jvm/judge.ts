/* Decides whether a member can start with its new JVM flags, before any member is restarted. */

import { parseJvmFlags } from '../../../config/jvm-env.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { jvmOverhead } from '../../../config/profiles/sizing.ts'
import { heapFindings } from '../../../datadir/startup/heap.ts'
import { askHost } from '../../../ensemble/supervisor/host.ts'
import type { Judgement } from '../../../ensemble/verify-executors.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { call } from '../../../support/shell-words.ts'
import type { TreeSize } from '../../../tree/needs.ts'
import { rollFinding } from '../findings.ts'
import { accessAdvice } from '../member-config.ts'
import type { RollEnv } from '../work.ts'
import { type PlannedFlags, routeOf } from './draft.ts'
import { heapBytesOf, isSecretFlag, MAX_HEAP, MIB } from './flags.ts'
import { isUnitFile } from './install.ts'

const HEAP_RISK = 'heap'
/** A heap that takes more of the memory gets a warning. */
const MAX_HEAP_SHARE = 0.75
const mib = (bytes: number): string => `${Math.floor(bytes / MIB)} MiB`

export interface HeapFacts {
  readonly heapBytes: number
  readonly directBytes: number | null
  /** The heap so far, if it is set. */
  readonly presentBytes: number | null
  /** The memory of the host, or the lower limit of the server's control group. */
  readonly memoryBytes: number | undefined
  readonly tree: TreeSize | undefined
}

export interface HeapProblem {
  readonly isFatal: boolean
  readonly message: string
}

/**
 * A growing heap is compared only with the memory, and a shrinking one only with the tree, because a step in the right
 * direction must not be refused for the limit that it moves away from. Pure.
 */
export function heapProblem({
  heapBytes,
  directBytes,
  presentBytes,
  memoryBytes,
  tree,
}: HeapFacts): HeapProblem | undefined {
  if (memoryBytes !== undefined && heapBytes > (presentBytes ?? 0)) {
    const neededBytes = heapBytes + (directBytes ?? 0) + jvmOverhead(memoryBytes)
    const message = `a heap of ${mib(heapBytes)} needs about ${mib(neededBytes)} with the rest of the JVM, and the server can have ${mib(memoryBytes)} of memory`
    if (neededBytes > memoryBytes) return { isFatal: true, message }
    if (heapBytes > MAX_HEAP_SHARE * memoryBytes) return { isFatal: false, message }
  }
  if (tree === undefined || heapBytes >= (presentBytes ?? Infinity)) return undefined
  const [finding] = heapFindings(tree, heapBytes)
  if (finding === undefined) return undefined
  return { isFatal: finding.severity === 'error', message: finding.message }
}

/** An -X or -XX flag whose value, if any, is a number or a size, and therefore names no file or port. */
const TUNING_FLAG = /^-(?:XX:[+-]?\w+(?:=[\d.]+[a-z]?)?|Xm[xn]\w+|Xss\w+|X[a-z]+)$/i
/** Tuning flags that make the JVM allocate memory, wait, or write a log. */
const FLAG_WITH_SIDE_EFFECT = /PreTouch|LargePages|InitialHeap|InitialRAM|^-Xms|Pause(?:At|$)|LogVM/

/** The flags that Java can check without opening a port, writing a file or filling its heap. Pure. */
export function harmlessFlags(flags: readonly string[]): readonly string[] {
  return flags.filter((flag) => TUNING_FLAG.test(flag) && !FLAG_WITH_SIDE_EFFECT.test(flag))
}

/**
 * Prints every limit on the memory of a process. The first `sed` prints that of the host as `KIB 1024`. The second
 * finds the directory of the process's control group (v2 or v1), and the loop prints the limits of it and its
 * ancestors.
 */
const memoryScript = (pid: number | undefined): string => `section memory
sed -n "s/^MemTotal: *\\([0-9]*\\) kB/\\1 1024/p" /proc/meminfo
sed -n "s|^0::|/sys/fs/cgroup|p; s|^[0-9]*:memory:|/sys/fs/cgroup/memory|p" /proc/${pid ?? 'none'}/cgroup | while read -r group; do
  while [ "$group" != /sys/fs ]; do cat "$group/memory.max" "$group/memory.limit_in_bytes"; group=\${group%/*}; done
done`

/** Parses the output of `memoryScript`, in which a line is a number of bytes, two factors of it, or `max`. */
function lowestLimit(lines: readonly string[]): number | undefined {
  const limits = lines.map((line) => line.split(' ').reduce((bytes, factor) => bytes * Number(factor), 1))
  return limits.filter(Number.isFinite).sort((a, b) => a - b)[0]
}

/** Prints the path if the file cannot be replaced. A directory that does not exist yet is created in its parent. */
function accessScript(path: string): string {
  const isRoot = '[ "$(id -u)" = 0 ]'
  // systemd reloads a unit only for root.
  const mayReplace = isUnitFile(path) ? isRoot : `{ [ ! -e "$file" ] || [ -O "$file" ] || ${isRoot}; }`
  return `file=$(${call('readlink', '-m', '--', path)}); directory=\${file%/*}
[ -d "$directory" ] || directory=\${directory%/*}
[ -w "$directory" ] && ${mayReplace} || ${call('echo', path)}`
}

/** Throws the failures of `exec`. */
export async function judgeFlags(planned: PlannedFlags, env: RollEnv): Promise<Judgement> {
  const { member, draft, next, pid } = planned
  const { id, name } = member
  const route = routeOf(member, env)
  const paths = Object.keys(draft.after.files)
  const script = [memoryScript(pid), 'section denied', ...paths.map(accessScript)]
  const output = await askHost(route, script, { signal: env.signal })
  const refuse = (refused: Refusal): Judgement => ({ refused, findings: [] })
  const [denied] = output.lines('denied')
  if (denied !== undefined) {
    const why = `cannot replace ${denied} of ${name}: permission denied. ${accessAdvice(route.executor.exec)}`
    return refuse(refusal('not-writable', why, { server: id, file: denied }))
  }
  // An undo restores saved files, which are not judged again.
  if (next === undefined) return { refused: null, findings: [] }

  const findings: Finding[] = []
  const problem = plannedHeapProblem(planned, next.flags, lowestLimit(output.lines('memory')), env)
  if (problem !== undefined) {
    const message = `${name}: ${problem.message}`
    if (problem.isFatal && !env.accept.includes(HEAP_RISK)) {
      return refuse(refusal('heap', `${message}. Choose another --heap, or pass --accept ${HEAP_RISK}`))
    }
    findings.push(rollFinding('roll.heap', 'warning', message))
  }

  const complaint = await javaComplaint(next)
  if (complaint !== undefined) {
    return refuse(refusal('jvm-flag', `the Java of ${name} does not start with the new flags: ${complaint}`))
  }

  return { refused: null, findings: [...findings, ...secretFindings(planned)] }
}

/** The heap is judged only if the roll sets it. `javaWords` are the words that the launcher will pass to Java. */
function plannedHeapProblem(
  { draft, present }: PlannedFlags,
  javaWords: readonly string[],
  memoryBytes: number | undefined,
  env: RollEnv,
): HeapProblem | undefined {
  const flags = javaWords.filter((word) => word.startsWith('-'))
  const { heapBytes, directBytes } = parseJvmFlags('', flags)
  const setsHeap = MAX_HEAP in draft.after.flags
  if (heapBytes === null || !setsHeap) return undefined
  const presentBytes = heapBytesOf(present[MAX_HEAP])
  return heapProblem({ heapBytes, directBytes, presentBytes, memoryBytes, tree: treeOf(env) })
}

function secretFindings({ draft }: PlannedFlags): Finding[] {
  const newFlags = Object.values(draft.after.flags).filter((flag) => flag !== null)
  const secretNames = newFlags.filter(isSecretFlag).map((flag) => flagName(flag))
  if (secretNames.length === 0) return []
  const message = `every user of a server's host can read ${secretNames.join(' and ')} in the process list`
  return [rollFinding('roll.secret-flag', 'warning', message)]
}

/**
 * Java's error message if it rejects the new flags. If it prints the same for the present flags, the cause is the trial
 * and not the change, so nothing is reported.
 */
async function javaComplaint({ launcher, flags }: NonNullable<PlannedFlags['next']>): Promise<string | undefined> {
  const complaint = await launcher.tryJava(harmlessFlags(flags))
  if (complaint === undefined) return undefined
  return complaint === (await launcher.tryJava(harmlessFlags(launcher.command.flags))) ? undefined : complaint
}

function treeOf({ observer }: RollEnv): TreeSize | undefined {
  const metrics = observer.first.members.find(({ answer }) => answer?.metrics.has('znode_count'))?.answer?.metrics
  if (metrics === undefined) return undefined
  const count = (name: string): number => metrics.get(name) ?? 0
  return {
    dataBytes: count('approximate_data_size'),
    znodes: count('znode_count'),
    ephemerals: count('ephemerals_count'),
    watches: count('watch_count'),
  }
}
