/* Refuses a restart or an upgrade that would leave a container with its old image or environment, or without its data. */

import type { Judgement } from '../../../ensemble/judge-route.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { composeRemedy } from '../../../hosts/compose-remedy.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { rollFinding } from '../findings.ts'
import { restartExecutor } from '../members/host-access.ts'
import type { Unplanned } from '../work.ts'
import { adviceToApply } from './advice.ts'
import { type Definition, dataPathsOf, definitionsOf, isPod } from './definition.ts'

const SAME_CONTAINER = 'same-container'

/** What the restart of a member would not apply. */
export interface Unapplied {
  readonly member: Definition['member']
  readonly what: string
  /** The edit that has to precede a new container, unless it has been made. */
  readonly edit?: string | undefined
  /** The difference may be no edit, so it refuses nothing. */
  readonly isUncertain?: boolean | undefined
}

/** The edits of a member's Compose files that its restart ignores. Pure. */
export function unappliedEdits(definition: Definition): Unapplied | undefined {
  if (isPod(definition) || definition.restart !== 'keeps' || definition.compose === undefined) return undefined
  const { member, compose, composeFiles } = definition
  const edits = [...(compose.hasNewImage ? ['the image'] : []), ...compose.changedVariables]
  if (edits.length === 0) return undefined
  const what = `the change of ${edits.join(', ')} in ${composeFiles.join(' and ')}`
  if (!compose.mayDependOnShell) return { member, what }
  return {
    member,
    what: `${what}, which may only be the default of a variable that was set for "compose up"`,
    isUncertain: true,
  }
}

/** Undefined if the member's restart may bring another image. Pure. */
export function unappliedRelease(definition: Definition, to: string): Unapplied | undefined {
  const { member } = definition
  const what = `release ${to}, because the image stays the same`
  if (isPod(definition)) {
    const edit = `Change the image in StatefulSet ${definition.statefulSet}, or in the Helm values or the resource that create it`
    return definition.keepsImages ? { member, what, edit } : undefined
  }
  const { restart, compose, composeFiles } = definition
  const keepsImage = restart === 'keeps' || (restart === 'recreates' && compose?.hasNewImage === false)
  if (!keepsImage) return undefined
  const place = composeFiles.length > 0 ? ` in ${composeFiles.join(' and ')}` : ''
  return { member, what, edit: compose?.hasNewImage ? undefined : `Change the image${place}` }
}

/** Refuses to recreate a container whose Compose files no longer mount the volume with its data. Pure. */
export function otherVolumeRefusal(definition: Definition, dataPaths: readonly string[]): Refusal | undefined {
  if (isPod(definition) || definition.restart !== 'recreates') return undefined
  const { member, compose, composeFiles } = definition
  const mount = compose?.replacedMounts?.find((target) => dataPaths.some((path) => `${path}/`.startsWith(`${target}/`)))
  if (mount === undefined) return undefined
  const problem = `a new container of ${member.name} would start without its data, because its volume at ${mount} was changed in ${composeFiles.join(' and ')}`
  return refusal('other-volume', `${problem}. Restore that volume there`)
}

async function findOtherVolume(due: readonly Definition[], roll: Unplanned): Promise<Refusal | undefined> {
  const recreated = due.filter((one) => !isPod(one) && one.restart === 'recreates')
  const refusals = recreated.map(async (definition) => {
    const member = roll.members.find(({ id }) => id === definition.member.id)!
    return otherVolumeRefusal(definition, await dataPathsOf(member, roll))
  })
  return (await Promise.all(refusals)).find((found) => found !== undefined)
}

/** `ids` are the members that the roll restarts. Throws `interrupted`. */
export async function judgeContainers(ids: readonly number[], roll: Unplanned): Promise<Judgement> {
  const { kind, to, accept } = roll
  const isUpgrade = kind.kind === 'roll upgrade'
  // Any other kind of roll edits files, and verifies that they are in effect.
  if (!isUpgrade && kind.kind !== 'roll restart') return { refused: null, findings: [] }

  const definitions = await definitionsOf(roll.members, roll, { withPods: isUpgrade })
  const due = definitions.filter(({ member }) => ids.includes(member.id))
  const otherVolume = await findOtherVolume(due, roll)
  if (otherVolume !== undefined) return { refused: otherVolume, findings: [] }

  const unapplied = due.flatMap((one) => (isUpgrade ? unappliedRelease(one, to!) : unappliedEdits(one)) ?? [])
  if (unapplied.length === 0) return { refused: null, findings: uncheckedFindings(due) }

  const { what } = unapplied[0]!
  const names = nameList(unapplied.filter((one) => one.what === what).map(({ member }) => String(member.id)))
  const problem = `a restart of ${names} does not apply ${what}`
  // A member that is down has to be started, with whichever definition.
  const onlyStarts = !isUpgrade && unapplied.every(({ member }) => !member.ready)
  if (onlyStarts) return sameContainerWarning(problem, await recreationRemedy(unapplied[0]!.member.id, roll))
  const isAccepted = accept.includes(SAME_CONTAINER)
  // An upgrade verifies the release of each member, so it cannot succeed in vain.
  if (isAccepted && isUpgrade) return { refused: null, findings: [rollFinding('roll.same-container', 'info', problem)] }
  if (isAccepted || unapplied.every((one) => one.isUncertain)) return sameContainerWarning(problem)

  const edit = unapplied.find((one) => one.edit !== undefined)?.edit
  const advice = await adviceOf(definitions, roll)
  const override = isUpgrade ? 'If the release does not come from the image' : 'To restart without that change'
  const sentences = [problem, `${override}, pass --accept ${SAME_CONTAINER}`, ...(edit ? [edit] : []), advice]
  return { refused: refusal(SAME_CONTAINER, sentences.join('. ')), findings: [] }
}

function sameContainerWarning(problem: string, remedy?: string): Judgement {
  const details = remedy === undefined ? {} : { remedy: `${remedy}.` }
  return { refused: null, findings: [rollFinding('roll.same-container', 'warning', problem, details)] }
}

function recreationRemedy(id: number, roll: Unplanned): Promise<string | undefined> {
  const member = roll.members.find((candidate) => candidate.id === id)!
  return composeRemedy(restartExecutor(member, roll), undefined, roll.signal)
}

async function adviceOf(definitions: readonly Definition[], roll: Unplanned): Promise<string> {
  if (roll.kind.kind !== 'roll upgrade') {
    const advice = await adviceToApply('zkops roll restart', roll, definitions)
    const hasNewImage = definitions.some((definition) => !isPod(definition) && definition.compose?.hasNewImage)
    return hasNewImage ? `If the image has another release, see "zkops help roll upgrade". ${advice}` : advice
  }
  return adviceToApply(`zkops roll upgrade --to ${roll.to}`, roll, definitions)
}

function uncheckedFindings(definitions: readonly Definition[]): Judgement['findings'] {
  const unread = definitions.flatMap((one) =>
    !isPod(one) && one.restart === 'keeps' && one.compose === undefined ? one.composeFiles : [],
  )
  if (unread.length === 0) return []
  const message = `a restart applies no edit of ${[...new Set(unread)].join(' and ')}, which could not be compared with the containers`
  return [rollFinding('roll.compose-not-compared', 'info', message)]
}
