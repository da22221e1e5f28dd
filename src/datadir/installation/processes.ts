/* Lists the server processes of this machine, by the rule of `list_servers` in templates/exec/processes.sh. */
import { readlinkSync, statSync } from 'node:fs'
import { processIds } from '../../io/open-files.ts'
import { attempt } from '../../support/errors.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import type { ServerListing } from './record.ts'

export interface LocalProcess extends ServerListing {
  readonly words: readonly string[]
  readonly cwd: string | undefined
}

const MAIN_CLASS = /^org\.apache\.zookeeper\.server\..*Main$/
/** /proc/PID/task has two links, and one more for each thread. */
const LINKS_WITH_ONE_THREAD = 3

const hasOneThread = (pid: number): boolean =>
  attempt(() => statSync(`/proc/${pid}/task`).nlink) === LINKS_WITH_ONE_THREAD

/** Every command without a target calls this, so it starts no shell. */
export function localServers(): readonly LocalProcess[] {
  // A JVM has many threads, and counting them takes half as long as reading a command line. This process has several
  // too, so if it appears to have one, /proc is emulated and the count cannot be used.
  const candidates = hasOneThread(process.pid) ? processIds() : processIds().filter((pid) => !hasOneThread(pid))
  return candidates.map(serverProcess).filter((server) => server !== undefined)
}

/** The root of a trial start is the view of templates/exec/trial.sh. A process that has just ended may have been one. */
function isTrialOrGone(pid: number): boolean {
  const mounts = textOrEmptySync(`/proc/${pid}/mounts`)
  return /^zkops \/ /m.test(mounts) || textOrEmptySync(`/proc/${pid}/cmdline`) === ''
}

function serverProcess(pid: number): LocalProcess | undefined {
  const words = textOrEmptySync(`/proc/${pid}/cmdline`).split('\0')
  const mainClassIndex = words.findIndex((word) => MAIN_CLASS.test(word))
  if (mainClassIndex === -1) return undefined
  const configArgument = words[mainClassIndex + 1]
  if (!configArgument) return undefined
  // Wrappers such as sudo and tini repeat the arguments.
  const isJava = /java[^/]*$/.test(words[0]!) || textOrEmptySync(`/proc/${pid}/comm`) === 'java\n'
  if (!isJava || isTrialOrGone(pid)) return undefined
  const cwd = attempt(() => readlinkSync(`/proc/${pid}/cwd`))
  if (configArgument.startsWith('/')) return { pid, words, cwd, config: configArgument }
  return { pid, words, cwd, config: cwd === undefined ? undefined : `${cwd}/${configArgument}` }
}
