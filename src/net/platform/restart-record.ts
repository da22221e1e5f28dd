/* What Kubernetes or a container engine remembers about the previous run of a container that runs again. */

import type { Count, Int, IsoTime } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { getter, inspectContainer, isQueryError, objectIn, type Run } from './ask.ts'
import type { Container } from './container.ts'
import type { InspectedContainer } from './container-state.ts'
import type { Pod } from './kubernetes-objects.ts'
import { detailsText, MEMORY_LIMIT_REMEDY } from './model.ts'
import { containerName, terminationText } from './pod-state.ts'
import { readTroubles, withWarning } from './pod-troubles.ts'

export interface RestartRecord {
  /**
   * @description oom-killed, exited: the platform has restarted the container after that end. unrecorded: the pod is new,
   * the container was started on request, the host has booted, or the platform could not be queried.
   */
  readonly kind: 'oom-killed' | 'exited' | 'unrecorded'
  /** @description The automatic restarts of this pod or container. */
  readonly restarts?: Count | undefined
  readonly exitCode?: Int | undefined
  readonly endedAt?: IsoTime | undefined
  readonly reason: string
  readonly remedy: string
}

const SHORT_ID_LENGTH = 12

/** Throws `interrupted`. */
export async function readRestartRecord(container: Container, run: Run): Promise<RestartRecord> {
  if (container.platform === 'kubernetes') {
    const output = await run(container.command('get', 'pod', container.name, '-o', 'json'))
    const pod = objectIn(output)
    if (pod === undefined) return unreadRecord(output.problem, podEventsAdvice(container))
    const record = podRecord(pod, container)
    if (record.kind !== 'exited') return record
    const troubles = await readTroubles([pod], getter(container.command, run))
    return { ...record, reason: withWarning(record.reason, troubles.get(pod)!) }
  }
  const inspected = await inspectContainer(container, run)
  if (inspected !== undefined && !isQueryError(inspected)) return containerRecord(inspected, container)
  return unreadRecord(inspected, 'Read the log of the container before that time.')
}

function unreadRecord(problem: string | undefined, remedy: string): RestartRecord {
  return { kind: 'unrecorded', reason: `its container could not be inspected${detailsText(problem)}`, remedy }
}

/** An engine reports the year 1 for a container that has never ended. */
function isoTime(text = ''): IsoTime | undefined {
  return Date.parse(text) > 0 ? new Date(text).toISOString() : undefined
}

function podEventsAdvice({ command, name }: Container): string {
  const events = command('get', 'events', `--field-selector=involvedObject.name=${name}`).text
  return `Its events may show why, for about an hour: ${events}`
}

/** The status of a pod starts again when the pod is replaced. */
export function newPodRecord(container: Container): RestartRecord {
  const reason = `pod ${container.name} is new, as after an eviction, a deletion or a rollout`
  return { kind: 'unrecorded', restarts: 0, reason, remedy: podEventsAdvice(container) }
}

export function podRecord(pod: Pod, container: Container): RestartRecord {
  const name = containerName(pod, container)
  const { lastState, restartCount } = pod.status?.containerStatuses?.find((status) => status.name === name) ?? {}
  const exit = lastState?.terminated
  if (exit === undefined) return newPodRecord(container)

  const facts = {
    restarts: restartCount,
    exitCode: exit.exitCode,
    endedAt: isoTime(exit.finishedAt),
    reason: `Kubernetes has restarted the container of pod ${container.name}${terminationText(exit, restartCount)}`,
  }
  if (exit.reason === 'OOMKilled') return { kind: 'oom-killed', ...facts, remedy: MEMORY_LIMIT_REMEDY }
  const causes = 'Common causes are a failed liveness probe, a full heap and a restart of the node.'
  return { kind: 'exited', ...facts, remedy: `${causes} ${podEventsAdvice(container)}` }
}

/** Docker keeps only its latest events. Other engines have other flags and names for them. */
function engineEventsAdvice(id: string, { tool, engineCommand }: Container): string {
  const advice = 'Recent events of the engine may have the exit code'
  if (!tool.startsWith('docker')) return `${advice}.`
  const filters = [`--filter=container=${id.slice(0, SHORT_ID_LENGTH)}`, '--filter=event=die', '--filter=event=oom']
  return `${advice}: ${engineCommand('events', '--since=24h', '--until=0s', ...filters).text}`
}

/** An engine resets the exit code at each start. */
export function containerRecord(
  { Id = '', State = {}, RestartCount = 0 }: InspectedContainer,
  container: Container,
): RestartRecord {
  const { name } = container
  const facts = { restarts: RestartCount, endedAt: isoTime(State.FinishedAt) }
  // The flag is also set if another process in a running container was killed.
  if (State.OOMKilled && facts.endedAt !== undefined) {
    const reason = `container ${name} has been restarted${detailsText('OOMKilled')}`
    return { kind: 'oom-killed', ...facts, reason, remedy: MEMORY_LIMIT_REMEDY }
  }
  if (facts.endedAt === undefined && RestartCount === 0) {
    const remedy = 'The log and the exit code of the previous container were removed with it.'
    return { kind: 'unrecorded', ...facts, reason: `container ${name} is new`, remedy }
  }

  const remedy = engineEventsAdvice(Id, container)
  if (RestartCount === 0) {
    return { kind: 'unrecorded', ...facts, reason: `container ${name} was not started by its restart policy`, remedy }
  }
  const reason = `the engine has restarted container ${name} after an exit${detailsText(plural(RestartCount, 'restart'))}`
  return { kind: 'exited', ...facts, reason, remedy }
}
