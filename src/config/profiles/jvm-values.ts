/* The JVM flags in the java.env of a generated member, each with its reason. */

import { flagName } from '../launcher/flag-name.ts'
import { type GeneratedValue, isSupportedBy, type ValueInputs } from './generated-value.ts'
import type { NewMember } from './members.ts'
import { directMemory, heapSize } from './memory.ts'
import { MIB } from './sizing.ts'

export const COLLECTOR = /^-XX:\+Use\w+GC$/

/** The values of --jvm-flag come last, and replace those of the same name. Java accepts only one collector. */
export function jvmValues(member: NewMember, inputs: ValueInputs): readonly GeneratedValue[] {
  const { jvmFlags = [] } = inputs
  const replaces = (given: string, own: string): boolean =>
    flagName(given) === flagName(own) || (COLLECTOR.test(given) && COLLECTOR.test(own))
  const keptValues = [...profileFlags(member, inputs)].filter(
    ({ key, value }) => !jvmFlags.some((given) => replaces(given, key + value)),
  )
  const givenValues = jvmFlags.map((given) => {
    const valueAt = given.indexOf('=') + 1 || given.length
    return flag(given.slice(0, valueAt), given.slice(valueAt), 'Set by --jvm-flag.')
  })
  return [...keptValues, ...givenValues]
}

function* profileFlags(
  member: NewMember,
  { profile, release, members, facts, heapBytes }: ValueInputs,
): Generator<GeneratedValue> {
  const heap = heapSize(profile, facts, heapBytes)
  const directBytes = directMemory(profile, facts)
  const suffix = member.onHost === null ? '' : `-${member.id}`
  const startReason =
    heap.startBytes < heap.value ? 'A small initial heap, to save memory.' : 'The full heap at startup.'
  yield flag('-Xms', size(heap.startBytes), startReason)
  yield flag('-Xmx', size(heap.value), `Heap: ${heap.why}.`)
  if (directBytes !== null) {
    yield flag('-XX:MaxDirectMemorySize=', size(directBytes), 'Off-heap memory for connection buffers.')
  }

  yield flag('-XX:+UseG1GC', '', 'Keeps pauses short with a full heap; the default since Java 9.')
  yield flag(
    '-XX:MaxGCPauseMillis=',
    String(profile.pauseMs),
    'A pause must stay far below syncLimit and session timeouts.',
  )
  if (profile.preTouch) {
    yield flag('-XX:+AlwaysPreTouch', '', 'Exposes a memory shortage at startup instead of under load.')
  }
  yield flag('-XX:+PerfDisableSharedMem', '', 'The JVM does not stall on its statistics file when the disk is busy.')
  yield flag(
    '-Xloggc:',
    `$ZOO_LOG_DIR/gc${suffix}.log`,
    'The GC log, in the form that Java 8 and later versions accept.',
  )
  yield flag(
    '-XX:HeapDumpPath=',
    `$ZOO_LOG_DIR/heap${suffix}.hprof`,
    'The dump after an OutOfMemoryError. With a fixed name, repeated crashes cannot fill the disk.',
  )

  if (isSupportedBy(release, 'db.autocreate')) {
    yield flag(
      '-Dzookeeper.db.autocreate=',
      'false',
      'A member that lost its data does not vote until it has resynced. The initialize file allows the first start.',
    )
  }
  if (isSupportedBy(release, 'datadir.autocreate')) {
    yield flag('-Dzookeeper.datadir.autocreate=', 'false', 'Prevents an empty start if the disk is missing.')
  }
  if (release.minor > 5 && members.some(({ line }) => line.addresses.length > 1)) {
    yield flag('-Dzookeeper.multiAddress.enabled=', 'true', 'Members have multiple addresses; this needs a flag.')
  }
}

function flag(key: string, value: string, why: string): GeneratedValue {
  return { key, value, place: 'java.env', why }
}

function size(bytes: number): string {
  return `${Math.floor(bytes / MIB)}m`
}
