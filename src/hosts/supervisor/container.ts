/* A server that is a container of Docker or Podman, or a pod of a StatefulSet. */

import type { Container } from '../../net/platform/container.ts'
import { logsCommand } from '../../net/platform/container-logs.ts'
import type { InspectedContainer } from '../../net/platform/container-state.ts'
import { deletedClaimOf } from '../../net/platform/pod-claims.ts'
import { DELETED_CLAIM_REMEDY } from '../../net/platform/pod-needs.ts'
import { podHold } from '../../net/platform/pod-set.ts'
import { HELD_PREDICATE, heldRemedy } from '../../net/platform/pod-state.ts'
import { inspect, isStopped } from '../../net/platform/stopped.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { probePod } from '../trial/examine.ts'
import { derivedAction, type HostRoute, wrapped } from './command.ts'
import { type Actions, type ServiceState, type Sighting, type Supervisor, UNOBSERVED } from './model.ts'
import { type Subject, sightingOf, surveySubject, writtenFirst } from './subject.ts'
import { leavesToPlatform } from './written.ts'

/** Throws `usage` and `interrupted`. */
export async function containerSupervisor(
  container: Container,
  subject: Subject,
  signal: AbortSignal,
): Promise<Supervisor> {
  const { commands, executor } = subject
  const derived = await deriveActions(container, subject, signal)
  const stopsInside = commands.stop?.where === 'member' || / exec /.test(commands.stop?.command ?? '')

  /**
   * Whether the server runs. The container's state answers that, unless the stop command acts inside the container or
   * no engine reports a state. In those cases `isAtRest` is undefined, and the member is surveyed instead.
   */
  async function sighting(sightingSignal: AbortSignal): Promise<Sighting | undefined> {
    const isAtRest = stopsInside ? undefined : await isStopped(executor, sightingSignal)
    if (isAtRest === undefined) {
      return sightingOf({ ...subject, executor: { ...executor, reachesStopped: true } }, sightingSignal)
    }
    return isAtRest ? 'absent' : 'runs'
  }

  return {
    ...UNOBSERVED,
    ...withState(container, writtenFirst(subject, derived), subject),
    doubt: derived.doubt,
    doubtRemedy: derived.doubtRemedy,
    sighting,
    probeStart: (_survey, options) => probePod(executor, options.signal),
  }
}

/** The derived actions, or in `doubt` the reason why there are none. */
type Derived = Actions & Pick<Supervisor, 'doubt' | 'doubtRemedy'>

/** Derives actions from the platform. The result is empty if only the inventory's commands may be used. */
async function deriveActions(container: Container, subject: Subject, signal: AbortSignal): Promise<Derived> {
  if (!leavesToPlatform(subject.commands)) return {}
  if (container.platform !== 'kubernetes') return engineActions(container, subject, signal)
  return subject.commands.restart === null ? podActions(container, subject, signal) : {}
}

async function engineActions(container: Container, subject: Subject, signal: AbortSignal): Promise<Derived> {
  const action = (verb: 'stop' | 'start' | 'restart') =>
    derivedAction(verb, container.command(verb, container.name), subject)
  // The check for another supervisor is skipped if the inventory has its own restart command.
  const inspection =
    subject.commands.restart === null ? await inspect(subject.executor, signal).catch(nullUnlessFatal) : null
  const owner = inspection ? ownerOf(inspection.inspected) : undefined
  if (owner) return { doubt: `${owner} runs container ${container.name}, and would replace it` }
  return { restart: action('restart'), stop: action('stop'), start: action('start') }
}

/** The supervisor above the engine, according to the container's labels. */
export function ownerOf({ Config }: InspectedContainer): string | undefined {
  const labels = Config?.Labels ?? {}
  if (labels['com.docker.swarm.task.id'] !== undefined) return 'Swarm'
  // podman-compose sets this label whether or not such a unit exists.
  return labels.PODMAN_SYSTEMD_UNIT?.startsWith('podman-compose@') ? undefined : labels.PODMAN_SYSTEMD_UNIT
}

/**
 * Restarts a pod by deleting it. A StatefulSet creates a deleted pod again, but only its persistent volumes keep their
 * data. The action is therefore offered only if the data is on such a volume.
 */
async function podActions(container: Container, subject: Subject, signal: AbortSignal): Promise<Derived> {
  const survey = await surveySubject(subject, signal).catch(nullUnlessFatal)
  const dataDir = survey?.dataDir?.path ?? subject.executor.dataDir
  const dataLogDir = survey?.dataLogDir?.path ?? subject.executor.dataLogDir
  const pod = await podHold({ ...subject.executor, dataDir, dataLogDir }, signal).catch(nullUnlessFatal)
  if (pod == null) {
    return { doubt: `${container.name} is not known to be a pod of a StatefulSet with its data on a claim` }
  }
  if (pod.isHeld)
    return { doubt: `pod ${container.name} ${HELD_PREDICATE}`, doubtRemedy: heldRemedy(subject.executor.id) }
  const deletedClaim = await deletedClaimOf([pod.object], container.command, signal)
  if (deletedClaim !== undefined) return { doubt: deletedClaim, doubtRemedy: `${DELETED_CLAIM_REMEDY}.` }
  return { restart: derivedAction('restart', container.command('delete', 'pod', container.name), subject) }
}

/** Classifies the current inspection, which is the last argument, by comparing it with the two earlier ones. */
export function containerStateOf(
  beforeStart: InspectedContainer,
  firstAfterStart: InspectedContainer,
  { State, RestartCount = 0 }: InspectedContainer,
): ServiceState['kind'] {
  const hasStarted = State?.StartedAt !== beforeStart.State?.StartedAt
  if (State?.Status === 'exited' || State?.Status === 'dead') return hasStarted ? 'failed' : 'stopped'
  // The engine restarts a container after only 100 ms at first, so it takes two restarts to count as a crash loop.
  return RestartCount > (firstAfterStart.RestartCount ?? 0) + 1 ? 'crash-loop' : 'unknown'
}

/** Adds `state`, and makes each start and restart record the inspection that `state` compares with. */
function withState(
  container: Container,
  actions: Actions,
  { executor }: HostRoute,
): Actions & Pick<Supervisor, 'state'> {
  let beforeStart: InspectedContainer | undefined
  let firstAfterStart: InspectedContainer | undefined
  const tryInspect = async (signal: AbortSignal) => (await inspect(executor, signal).catch(nullUnlessFatal))?.inspected

  async function recordStart(inner: () => Promise<void>, signal: AbortSignal): Promise<void> {
    beforeStart = await tryInspect(signal)
    firstAfterStart = undefined
    await inner()
  }

  async function state(signal: AbortSignal): Promise<ServiceState> {
    const current = await tryInspect(signal)
    if (beforeStart?.State === undefined || current === undefined) return { kind: 'unknown' }
    firstAfterStart ??= current
    const kind = containerStateOf(beforeStart, firstAfterStart, current)
    if (kind !== 'failed' && kind !== 'crash-loop') return { kind }
    const condition = kind === 'failed' ? `has exited with code ${current.State?.ExitCode}` : 'keeps restarting'
    return { kind, reason: `Container ${container.name} ${condition}. Its log: ${logsCommand(container).text}` }
  }

  return {
    ...actions,
    restart: wrapped(actions.restart, undefined, recordStart),
    start: wrapped(actions.start, undefined, recordStart),
    state,
  }
}
