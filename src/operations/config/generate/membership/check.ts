/* Checks generated files that change the membership of the existing files, and chooses a safe rollout. */
import { parseDocument } from 'yaml'
import { readEnsemble, type ServerLine } from '../../../../config/ensemble.ts'
import { parseProperties } from '../../../../config/java/properties.ts'
import { type Setting, settingsOf } from '../../../../config/member.ts'
import { finding } from '../../../../config/profiles/findings.ts'
import { fullLine, type NewMember } from '../../../../config/profiles/members.ts'
import type { Counterexample } from '../../../../quorum/check-plan.ts'
import type { ParsedMembership } from '../../../../quorum/membership.ts'
import {
  MAX_MEMBERS,
  type Membership,
  membersOf,
  quorumSystem,
  universeOf,
  votersOf,
} from '../../../../quorum/quorum.ts'
import { judgeRollingChange, listText, type RolloutStep } from '../../../../quorum/rolling-change.ts'
import { type Refusal, refusal } from '../../../../support/change.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import type { GeneratedMember } from '../extras/extra.ts'
import type { Output, ReadFile } from '../output.ts'

export const CONFIG_MAP = 'kubernetes/configmap.yaml'

export interface ServerList extends ParsedMembership {
  readonly reconfig: boolean
  /** The same zoo.cfg has a dataLogDir. */
  readonly hasLogDir: boolean
}

function podList(read: ReadFile): ServerList | undefined {
  const manifest = parseDocument(read(CONFIG_MAP) ?? '')
  return listIn((name) => {
    const text = manifest.getIn(['data', name])
    return typeof text === 'string' ? text : undefined
  })
}

/** The lists in the directories of these members. A directory that a removed member has left behind does not count. */
function memberLists(read: ReadFile, ids: readonly number[]): ServerList[] {
  const found = ids.flatMap((id) => {
    const list = listIn((name) => read(`${id}/${name}`))
    return list === undefined ? [] : [{ id, list }]
  })
  const current = found.filter(({ id }) => found.every(({ list }) => list.servers.has(id)))
  return (current.length > 0 ? current : found).map(({ list }) => list)
}

/** Reads the lists in the members' directories. If the old lists disagree, `from` is one that differs from `to`. */
export function serverLists(
  { before, after }: Output,
  generated: readonly GeneratedMember[],
): { readonly from: ServerList | undefined; readonly to: ServerList } {
  const ids = generated.map(({ member }) => Number(member.id))
  const existing = memberLists(before, ids)
  const to = memberLists(after, ids)[0]!
  return { from: existing.find((list) => listText(list) !== listText(to)) ?? existing[0], to }
}

/** An ejected ConfigMap may hold the files in another form. The members' directories have the same ids and roles. */
export function podLists(output: Output, generated: readonly GeneratedMember[]): ReturnType<typeof serverLists> {
  const to = podList(output.after)
  if (to !== undefined) return { from: podList(output.before), to }
  const lists = serverLists(output, generated)
  return output.before(CONFIG_MAP) === undefined ? { ...lists, from: undefined } : lists
}

function listIn(read: ReadFile): ServerList | undefined {
  const settings = (name: string): readonly Setting[] =>
    settingsOf(name, parseProperties(Buffer.from(read(name) ?? '')))
  const config = settings('zoo.cfg')
  const value = (key: string): string | undefined => config.findLast((setting) => setting.key === key)?.value
  const isDynamic = value('dynamicConfigFile') !== undefined
  const { servers, groups, weights } = readEnsemble(isDynamic ? settings('zoo.cfg.dynamic') : config)
  const lines = new Map([...servers].map(([id, line]) => [Number(id), line]))
  const list = {
    lines,
    servers: new Map([...lines].map(([id, { role }]) => [id, role])),
    groups: new Map([...groups].map(([group, ids]) => [Number(group), ids.map(Number)])),
    weights: new Map([...weights].map(([id, weight]) => [Number(id), Number(weight)])),
    reconfig: value('reconfigEnabled')?.toLowerCase() === 'true',
    hasLogDir: value('dataLogDir') !== undefined,
  }
  return votersOf(list).length > 0 ? list : undefined
}

export interface Renumbering {
  readonly host: string
  readonly oldId: number
  readonly newId: number
  /** The new entries under the ids that their hosts already have. */
  readonly lines: ServerList['lines']
}

export function hostOf({ lines }: ServerList, id: number): string {
  return lines.get(id)!.addresses[0]!.host
}

function sharesHost(one: ServerLine, other: ServerLine): boolean {
  return one.addresses.some(({ host }) =>
    other.addresses.some((otherAddress) => otherAddress.host.toLowerCase() === host.toLowerCase()),
  )
}

/** The ids whose host changes. The files do not show whether that is another machine or only another name. */
export function movedIds(from: ServerList, to: ServerList): number[] {
  return [...to.lines].flatMap(([id, line]) => (from.lines.has(id) && !sharesHost(from.lines.get(id)!, line) ? id : []))
}

/** Finds the first host that has a different id in the new list, although it keeps its myid and its data. */
export function renumbering(from: ServerList, to: ServerList): Renumbering | undefined {
  const idsOn = ({ lines }: ServerList, line: ServerLine): number[] =>
    [...lines].flatMap(([id, other]) => (sharesHost(other, line) ? id : []))
  const entries = [...to.lines].map(([newId, line]) => {
    const before = idsOn(from, line)
    const after = idsOn(to, line)
    // Members that share a host differ in their ports.
    const isSame = (id: number): boolean =>
      (before.length === 1 && after.length === 1) ||
      from.lines.get(id)!.addresses[0]!.quorumPort === line.addresses[0]!.quorumPort
    const isKept = after.every((id) => before.includes(id))
    return { newId, line, oldId: isKept ? newId : before.find(isSame) }
  })
  const first = entries.find(({ oldId, newId }) => oldId !== undefined && oldId !== newId)
  if (first === undefined) return undefined
  const taken = new Set(entries.map(({ oldId }) => oldId))
  let highest = Math.max(
    ...from.lines.keys(),
    ...entries.flatMap(({ oldId, newId }) => oldId ?? (taken.has(newId) ? [] : newId)),
  )
  const lines = new Map(
    entries.map(({ oldId, newId, line }) => [oldId ?? (taken.has(newId) ? ++highest : newId), line]),
  )
  return { host: hostOf(to, first.newId), oldId: first.oldId!, newId: first.newId, lines }
}

/** `reinstall`: no rollout is known to be safe, so no server may run with the old files. */
export type Rollout =
  | { readonly by: 'reconfig' | 'reinstall' }
  | { readonly by: 'restarts'; readonly order: readonly RolloutStep[] }

export interface MembershipChange {
  readonly findings: readonly Finding[]
  readonly rollout?: Rollout
  readonly refusal?: Refusal
  /** After a refusal, the alternative steps that reach the same membership safely. */
  readonly detour?: readonly string[]
}

export interface MembershipInputs {
  readonly output: Output
  readonly members: readonly NewMember[]
  /** The name of the StatefulSet, or null if the members are not pods. */
  readonly statefulSet: string | null
  readonly acceptUnsafe: boolean
}

export const REINSTALL: Rollout = { by: 'reinstall' }
export const USE_RECONFIG = 'Deploy the present members with --reconfig first, and then change them'
export const OVERRIDE = 'If no server runs with the old files, pass --accept unsafe'

/** Returns undefined if the output directory has no files with a different membership. */
export function checkMembership(inputs: MembershipInputs): MembershipChange | undefined {
  const { members, output, statefulSet } = inputs
  const ids = members.map(({ id }) => Number(id))
  const listsIn = (read: ReadFile): ServerList[] => [
    ...(statefulSet === null ? [] : [podList(read) ?? []].flat()),
    ...memberLists(read, ids),
  ]
  const generatedLists = listsIn(output.after)
  const existing = listsIn(output.before)
  const [to] = generatedLists
  if (to === undefined) return undefined
  const [from, ...alsoRunning] = existing.filter((list) => listText(list) !== listText(to))
  if (from === undefined) return undefined

  const evidence = { from: listText(from), to: listText(to) }
  const change = `the members change from ${evidence.from} to ${evidence.to}`
  const allowed = (severity: Finding['severity'], note: string, rollout: Rollout): MembershipChange => {
    const remedy = rollout === REINSTALL ? { remedy: 'Stop all servers before you deploy these files.' } : {}
    return {
      findings: [finding('generate.membership', severity, `${change}${note}`, { evidence, ...remedy })],
      rollout,
    }
  }
  const unsafe = (reason: string, advice: string, detour: readonly string[] = []): MembershipChange => {
    if (inputs.acceptUnsafe) return allowed('warning', `: ${reason}`, REINSTALL)
    return {
      refusal: refusal('unsafe', `${change}: ${reason}. ${advice}. ${OVERRIDE}`, evidence),
      findings: [],
      detour,
    }
  }

  const moved = statefulSet === null ? undefined : movedPod(from, to, statefulSet)
  if (moved !== undefined) return unsafe(moved, 'A StatefulSet can add or remove only the highest ids')
  if (from.reconfig && to.reconfig) {
    return allowed('warning', ' only through "zkops reconfig"', { by: 'reconfig' })
  }
  if (new Set([...existing, to].flatMap(votersOf)).size > MAX_MEMBERS) {
    return allowed('warning', `; not checked: there are more than ${MAX_MEMBERS} voters`, REINSTALL)
  }
  const verdict = judgeRollingChange({ from, to, alsoRunning })
  const first = verdict.safe ? to : verdict.lists?.[0]
  if (statefulSet !== null && !to.reconfig && first !== undefined && !canJoin(from, first)) {
    return unsafe('the present voters are too few to admit a new pod, which cannot vote without data', USE_RECONFIG)
  }
  if (verdict.safe) {
    const rollout: Rollout = to.reconfig ? { by: 'reconfig' } : { by: 'restarts', order: verdict.order }
    if (verdict.outage === null) return allowed('info', '', rollout)
    return allowed('warning', ', and the ensemble has no quorum during some of the restarts', rollout)
  }
  const reason = splitBrainText(verdict.counterexample)
  if (verdict.lists === null) return unsafe(reason, USE_RECONFIG)
  // The members' directories come last, and have the hosts that the user passed instead of the names of pods.
  const lines = new Map([...existing, ...generatedLists].flatMap((list) => [...list.lines]))
  const steps = verdict.lists.map(
    (list) => `Generate with ${serverFlags(list, lines)}, and complete the steps that the command prints.`,
  )
  return unsafe(reason, `Roll out ${verdict.lists.map(listText).join(', then ')}`, steps)
}

/** A new member follows a leader only if a quorum of its own list confirms that leader. */
export function canJoin(from: Membership, to: Membership): boolean {
  const universe = universeOf([from, to])
  return quorumSystem(to, universe).isQuorum(membersOf(universe, votersOf(from)))
}

function splitBrainText({ quorums: [old, other] }: Counterexample): string {
  return `during the restarts, ${old} can elect one leader with the old files and ${other} another with the new files, which loses acknowledged writes`
}

/** Pods take the ids in ascending order, and each keeps its volume. */
function movedPod(from: Membership, to: Membership, statefulSet: string): string | undefined {
  const before = [...from.servers.keys()]
  const after = [...to.servers.keys()]
  const pod = before.findIndex((id, i) => i < after.length && id !== after[i])
  if (pod < 0) return undefined
  return `pod ${statefulSet}-${pod} would become member ${after[pod]}, but has the volume of member ${before[pod]}`
}

export function serverFlags({ servers, groups, weights }: Membership, lines: ServerList['lines']): string {
  const members = [...servers]
    .sort(([a], [b]) => a - b)
    .map(([id, role]) => {
      const { setting, addresses } = lines.get(id)!
      const entry = setting.file === 'zoo.cfg' || setting.value.includes(';') ? setting.value : `${setting.value};`
      const value = entry.replace(/:(participant|observer)(?=[;|]|$)/gi, `:${role}`)
      const { host } = addresses[0]!
      return `${id}=${fullLine(value) === fullLine(host) ? host : value}`
    })
  const settings = [
    ...[...groups].map(([group, ids]) => `group.${group}=${ids.join(':')}`),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`),
  ]
  return ['--server', ...members, ...settings.flatMap((setting) => ['--set', setting])].map(quoted).join(' ')
}
