/*
 * The steps that hold pods with `sleep` in place of their servers, and release them. Pure.
 *
 * A pod cannot stop its server and keep running. To hold it, the StatefulSet's template is patched to run `sleep`, the
 * pod is deleted and thereby re-created, and the template is restored. Deleting the pod again wakes it. Annotations on
 * the set record the held pods (pod-set.ts).
 *
 * The template sleeps only while those pods are re-created, and OnDelete keeps the set from restarting the others. The
 * steps follow from the state of the set alone, so they continue from wherever an earlier run has ended.
 */

import { attempt } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { FIELD_MANAGER, ownersAfterHold } from './field-owners.ts'
import { SLEEP } from './model.ts'
import { type HoldGoal, isOrdered, planPods } from './pod-plan.ts'
import { HELD, ORIGINAL, OWNERS, PAUSED, type PodSet, type SetPod, UNCHANGED } from './pod-set.ts'

/** `args` are those of kubectl. */
export type HoldStep =
  | { readonly kind: 'edit' | 'delete'; readonly args: readonly string[] }
  | { readonly kind: 'wait'; readonly pod: string; readonly until: 'created' | 'started' | 'ready' }

const NO_SERVER = { command: SLEEP, args: null, livenessProbe: null, startupProbe: null, lifecycle: null }
const AS_ZKOPS = `--field-manager=${FIELD_MANAGER}`
/** The record is one argument of kubectl, which Linux limits to 128 KiB after all quoting. */
const MAX_OWNERS_LENGTH = 40_000
const WAIT_ARGS = {
  created: ['get'],
  started: ['wait', '--for=jsonpath={.status.phase}=Running'],
  ready: ['wait', '--for=condition=Ready'],
}

export const podNamesOf = (pods: readonly SetPod[]): readonly string[] => pods.map(({ name }) => name)

const annotationsOf = ({ object }: PodSet): Readonly<Record<string, string>> => object.metadata?.annotations ?? {}

/** Empty once the set is in the state of the goal. */
export function holdSteps(set: PodSet, goal: HoldGoal): readonly HoldStep[] {
  const { isManual } = goal
  const needsHistory = set.templateSleeps && !(ORIGINAL in annotationsOf(set))
  // The original template has to be read before it can be recorded.
  if (needsHistory && !isManual) return [rollBack(set)]

  const plan = planPods(set, goal)
  return [
    ...(needsHistory ? [rollBack(set)] : []),
    ...plan.awaitedBlockers.map(waitUntil('ready')),
    ...ownerSteps(set, goal),
    ...recordSteps(set, goal, { editsTemplate: plan.podsToPutToSleep.length > 0 }),
    ...sleepSteps(set, plan.podsToPutToSleep, { dropsProbes: plan.dropsProbes, isManual }),
    ...wakeSteps(set, plan.podsToRecreateAwake),
    ...plan.podsToAwait.map(waitUntil('started')),
    ...closeSteps(set, plan.podsStayingHeld, goal),
  ]
}

/** The steps as shell lines. Each must run only if the one before it has succeeded. */
export function holdLines(set: PodSet, goal: HoldGoal): readonly string[] {
  return holdSteps(set, { ...goal, isManual: true }).map((step) => {
    if (step.kind !== 'wait') return set.kubectl(...step.args).text
    return `until ${set.kubectl(...WAIT_ARGS[step.until], `pod/${step.pod}`).text}; do sleep 2; done`
  })
}

function waitUntil(until: keyof typeof WAIT_ARGS): (pod: SetPod) => HoldStep {
  return ({ name }) => ({ kind: 'wait', pod: name, until })
}

function patch({ name }: PodSet, changes: object): HoldStep {
  return { kind: 'edit', args: ['patch', `sts/${name}`, AS_ZKOPS, '-p', JSON.stringify(changes)] }
}

function annotate({ name }: PodSet, changes: readonly string[]): readonly HoldStep[] {
  if (changes.length === 0) return []
  return [{ kind: 'edit', args: ['annotate', `sts/${name}`, AS_ZKOPS, '--overwrite', ...changes] }]
}

/** The argument with which `kubectl annotate` removes an annotation. */
const removalOf = (key: string): string => `${key}-`

const rollBack = ({ name }: PodSet): HoldStep => ({ kind: 'edit', args: ['rollout', 'undo', `sts/${name}`] })

/** As process 1, `sleep` ignores SIGTERM, so a grace period would only delay its end. */
function recreate(pods: readonly SetPod[], { areAsleep }: { readonly areAsleep: boolean }): readonly HoldStep[] {
  if (pods.length === 0) return []
  const args = ['delete', 'pod', ...podNamesOf(pods), '--ignore-not-found', ...(areAsleep ? ['--now'] : [])]
  return [{ kind: 'delete', args }, ...pods.map(waitUntil('created'))]
}

function originalStrategy(set: PodSet): unknown {
  const [, savedJson = ''] = Object.entries(annotationsOf(set)).find(([key]) => key.startsWith(HELD)) ?? []
  return attempt(() => JSON.parse(savedJson)) ?? set.object.spec?.updateStrategy
}

/**
 * Records the owners of the set's fields before a hold, and restores them once a read shows that it has ended. These
 * steps are too long to be printed.
 */
function ownerSteps(set: PodSet, { hold = [], isManual }: HoldGoal): readonly HoldStep[] {
  if (set.isOpen || isManual) return []
  const owners = set.object.metadata?.managedFields ?? []
  const savedJson = annotationsOf(set)[OWNERS]
  if (hold.length > 0) {
    const json = JSON.stringify(owners)
    const isRecordable = savedJson === undefined && owners.length > 0 && json.length <= MAX_OWNERS_LENGTH
    return isRecordable ? [patch(set, { metadata: { annotations: { [OWNERS]: json } } })] : []
  }
  if (savedJson === undefined) return []
  const recorded: unknown = attempt(() => JSON.parse(savedJson))
  const managedFields = ownersAfterHold(Array.isArray(recorded) ? recorded.filter(isRecord) : [], owners)
  return [patch(set, { metadata: { annotations: { [OWNERS]: null }, managedFields } })]
}

function recordSteps(
  set: PodSet,
  { hold = [], keepsTree }: HoldGoal,
  { editsTemplate }: { readonly editsTemplate: boolean },
): readonly HoldStep[] {
  const changesOf = ({ name, isRecorded, isUnchanged }: SetPod): readonly string[] => {
    if (isRecorded) return isUnchanged && !keepsTree ? [removalOf(UNCHANGED + name)] : []
    const record = `${HELD}${name}=${JSON.stringify(originalStrategy(set))}`
    return keepsTree ? [record, `${UNCHANGED}${name}=true`] : [record]
  }
  const records = set.pods.filter(({ name }) => hold.includes(name)).flatMap((pod) => annotate(set, changesOf(pod)))
  const wouldRoll = (editsTemplate || hold.length > 0) && set.object.spec?.updateStrategy?.type !== 'OnDelete'
  const onDelete = patch(set, { spec: { updateStrategy: { type: 'OnDelete', rollingUpdate: null } } })
  return wouldRoll ? [...records, onDelete] : records
}

/** Every field that a hold may replace. Null removes a field in a patch. */
function originalContainers(set: PodSet): readonly object[] {
  return (set.object.spec?.template?.spec?.containers ?? []).map((container) => {
    const keys = ['name', 'readinessProbe', ...(container.name === set.container ? Object.keys(NO_SERVER) : [])]
    return Object.fromEntries(keys.map((key) => [key, Reflect.get(container, key) ?? null]))
  })
}

function sleepSteps(
  set: PodSet,
  pods: readonly SetPod[],
  { dropsProbes, isManual }: { readonly dropsProbes: boolean; readonly isManual: boolean | undefined },
): readonly HoldStep[] {
  const savedJson = set.templateSleeps ? annotationsOf(set)[ORIGINAL] : undefined
  const originalJson = savedJson ?? JSON.stringify(originalContainers(set))
  const template = (containers: unknown): object => ({ spec: { template: { spec: { containers } } } })
  const record = (value: string | null): object => ({ metadata: { annotations: { [ORIGINAL]: value } } })
  const restore = patch(set, { ...record(null), ...template(attempt(() => JSON.parse(originalJson))) })
  if (pods.length === 0) return savedJson === undefined ? [] : [restore]

  const sleepingContainers = (set.object.spec?.template?.spec?.containers ?? []).map(({ name }) => {
    const changes = name === set.container ? { name, ...NO_SERVER } : { name }
    return dropsProbes ? { ...changes, readinessProbe: null } : changes
  })
  const sleepPatch = isManual
    ? template(sleepingContainers)
    : { ...record(originalJson), ...template(sleepingContainers) }
  const usesHistory = isManual && savedJson === undefined
  const areAsleep = pods.every(({ sleeps }) => sleeps)
  return [patch(set, sleepPatch), ...recreate(pods, { areAsleep }), usesHistory ? rollBack(set) : restore]
}

/** A released pod may need a quorum to become ready, so the lower pods stay held, and ready, until it exists. */
function wakeSteps(set: PodSet, pods: readonly SetPod[]): readonly HoldStep[] {
  if (!isOrdered(set)) return recreate(pods, { areAsleep: true })
  return pods.toReversed().flatMap((pod) => recreate([pod], { areAsleep: true }))
}

/**
 * Removes the records of the released pods. The original update strategy is restored only with the last of them,
 * because it would restart any pod that stays held.
 */
function closeSteps(
  set: PodSet,
  podsStayingHeld: readonly SetPod[],
  { isManual = false }: HoldGoal,
): readonly HoldStep[] {
  if (!set.isOpen) return []
  const isLast = podsStayingHeld.length === 0
  const keptKeys = podsStayingHeld.flatMap(({ name }) => [HELD + name, UNCHANGED + name])
  const isObsolete = (key: string): boolean => {
    if (key === OWNERS) return isLast && isManual
    if (key === PAUSED || key === ORIGINAL) return isLast
    return (key.startsWith(HELD) || key.startsWith(UNCHANGED)) && !keptKeys.includes(key)
  }
  const removals = Object.keys(annotationsOf(set)).filter(isObsolete).map(removalOf)
  const strategy = patch(set, { spec: { updateStrategy: originalStrategy(set) } })
  return [...(isLast ? [strategy] : []), ...annotate(set, removals)]
}
