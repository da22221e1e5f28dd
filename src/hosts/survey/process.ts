/* Parses what a survey has read about the server's process in /proc. parse.ts lists the sections. */

import type { ProcessState, ServerProcess } from './model.ts'
import type { SectionReader } from './sections.ts'

/** The kernel counts a process's start in hundredths of a second since the boot. */
const TICK_MS = 10
/** The position of the start time in /proc/PID/stat, counted from the state. */
const START_FIELD = 19

/** `stat` begins with the state letter of /proc/PID/stat. T is stopped by a signal, and t by a debugger. */
export function stateOf(process: string, stat: string): ProcessState {
  if (process === 'absent') return 'absent'
  if (/^[Tt] /.test(stat)) return 'suspended'
  return /^[A-Z] /.test(stat) ? 'running' : 'unknown'
}

const ARGUMENT_OF_MAIN_CLASS = /^org\.apache\.zookeeper\.server\..*Main\n(.+)/m

/** Counts the nested pid namespaces in /proc/PID/status: `NSpid: 4211 1` lists one pid for each. */
export const pidLevels = (status: string): number => /^NSpid:.*/m.exec(status)?.[0].match(/\d+/g)?.length ?? 1

/** A descriptor and its target, such as "45 /data/version-2/log.100000001 (deleted)". */
const OPEN_LOG_LINE = /^\d+ (\/.*\/log\.[0-9a-f]+)( \(deleted\))?$/gm

export function processOf({ detail, text }: SectionReader): ServerProcess | undefined {
  if (!/^\d+$/.test(detail('process'))) return undefined
  const field = (name: string): number | undefined => {
    const digits = new RegExp(`^${name}\\s+(\\d+)`, 'm').exec(text('status'))?.[1]
    return digits === undefined ? undefined : Number(digits)
  }
  const bootSeconds = field('btime')
  const swappedKib = field('VmSwap:')
  const umask = /^Umask:\s+([0-7]+)/m.exec(text('status'))?.[1]
  const timeOf = (ticks: string | undefined): number | undefined =>
    bootSeconds && ticks ? 1000 * bootSeconds + TICK_MS * Number(ticks) : undefined
  return {
    pid: Number(detail('process')),
    // The line has the real uid first, and then the effective one.
    uid: field('Uid:\\s+\\d+'),
    startedAtMs: timeOf(detail('stat').split(' ')[START_FIELD]),
    javaStartedAtMs: timeOf(detail('java-start')),
    bootedAtMs: bootSeconds && 1000 * bootSeconds,
    umask: umask === undefined ? undefined : Number.parseInt(umask, 8),
    swappedBytes: swappedKib === undefined ? undefined : 1024 * swappedKib,
    // Only the owner of a process may list its descriptors.
    openFiles: Number(detail('descriptors')) || undefined,
    maxOpenFiles: field('Max open files'),
    cwd: detail('cwd') || undefined,
    config: ARGUMENT_OF_MAIN_CLASS.exec(text('process'))?.[1],
    logDirectory: detail('logs') || undefined,
    openLogs: [...text('open').matchAll(OPEN_LOG_LINE)].map(([, path, deleted]) => ({
      path: path!,
      isDeleted: deleted !== undefined,
    })),
    sharesMounts: detail('namespace') === 'shared',
    isInContainer: pidLevels(text('status')) > 1,
    javaVersion: javaVersionIn(text('java')),
  }
}

/** `release` is the text of that file of a Java installation. */
export const javaVersionIn = (release: string): string | undefined => /^JAVA_VERSION="(.*)"/m.exec(release)?.[1]
