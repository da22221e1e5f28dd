/* Builds recovery steps: a command if this machine can reach the member, and otherwise instructions for its host. */

import { basename } from 'node:path'
import { selectingFlags } from '../../../config/inventory/target.ts'
import { nearestRelease } from '../../../config/release.ts'
import { memberCommand } from '../../../ensemble/member-command.ts'
import { onMemberHost, stepsOnMemberHost } from '../../../support/advice.ts'
import { forbidsStop } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import { type Draft, worded } from '../draft.ts'
import type { RecoveryStep } from '../result.ts'
import { type Evidence, holdFlag, type MemberFacts } from './evidence.ts'

export interface Step extends RecoveryStep {
  /** The findings that need no other step. */
  readonly resolves?: readonly Draft[]
  /** The findings whose next command is that of this step. */
  readonly isNextFor?: readonly Draft[]
  /** The member on whose host the operator has to work, because zkops does not reach it. */
  readonly byHandOn?: string
}

/**
 * For each action, the flags of `data repair --member`, and instructions for the same work on the host. In these,
 * FILES stands for the path of zoo.cfg, and PEERS for the flags that connect to the other members.
 */
const ACTIONS = {
  save: {
    remedyFlags: ' --remedy data.save-tree',
    onHost: 'leave the server running, and run "zkops data repair FILES --remedy data.save-tree"',
  },
  'set aside': {
    remedyFlags: ' --remedy data.set-aside',
    onHost: 'if "zkops data doctor FILES" allows it, stop the server, and keep it stopped',
  },
  rejoin: {
    remedyFlags: '',
    onHost:
      'run "zkops data repair FILES --remedy data.resync PEERS", which shows how to save its own writes. Start the server only after that has succeeded',
  },
  keep: {
    remedyFlags: ' --remedy data.resync-others --accept downtime',
    onHost: 'keep all files, and follow "zkops help recover"',
  },
  resync: {
    remedyFlags: ' --remedy data.resync',
    onHost:
      'if a quorum of the others serves and "zkops data doctor FILES" allows it, stop the server. Start it once "zkops data repair FILES --remedy data.resync PEERS" has succeeded',
  },
  repair: {
    remedyFlags: '',
    onHost:
      'run "zkops data doctor FILES" and the repair that it proposes. Start the server once data doctor exits with 0',
  },
} as const

/** A server without an id is named after its log or address, which the reason of the step already shows. */
const onHostOf = ({ id }: Pick<MemberFacts, 'id'>, steps: string): string =>
  stepsOnMemberHost(steps, id === null ? undefined : `server ${id}`)

export const resolving = (step: Step, resolves: readonly Draft[]): Step => ({ ...step, resolves })

/**
 * Uses the most direct form that the evidence allows: a command for this machine if it has read the host, a command
 * for the machine that collected the bundle, or instructions for the host.
 */
export function memberStep(action: keyof typeof ACTIONS, member: MemberFacts, why: string, evidence: Evidence): Step {
  const { collected, savedFlags, target, present } = evidence
  const { id, name, condition, faults } = member
  const { remedyFlags, onHost } = ACTIONS[action]
  const stopsOnlyServer = action === 'repair' && present?.members.length === 1 && condition !== 'down'
  const hold = action === 'save' ? '' : holdFlag(id, 'data repair', evidence)
  const flags = (stopsOnlyServer ? ' --accept downtime' : remedyFlags) + releaseFlag(member, evidence) + hold

  const doctorCommand = faults.find((fault) => fault.source === 'doctor' && forbidsStop(fault))?.next
  if (action === 'save' && doctorCommand !== undefined) return { why, command: doctorCommand }
  const command = memberCommand('data repair', collected, id)
  if (command !== undefined) return { why, command: command + flags, isNextFor: faults }
  const isFromSavedBundle = savedFlags !== undefined && target === undefined
  if (isFromSavedBundle) return ensembleStep(`data repair --member ${id}${flags}`, why, evidence)

  const isForeign = evidence.foreign?.some((other) => other.name === member.logged?.name)
  const instruction = isForeign ? withPlaceholder(onHost) : withConfig(onHost, configPathOf(member, evidence))
  const text = instruction.replace(' PEERS', () => (target ? selectingFlags(target) : ' --connect LEADER:PORT'))
  return { why, manual: onHostOf(member, `${text}.`), byHandOn: name }
}

/**
 * A stopped container does not show its jars, and an only server has no peer to report the release. The container keeps
 * its image, so it starts the release that it has logged.
 */
function releaseFlag({ container, condition, logged }: MemberFacts, { present }: Evidence): string {
  const isHidden = container !== undefined && condition === 'down' && present?.members.length === 1
  const release = isHidden ? nearestRelease(logged?.version ?? '') : undefined
  return release === undefined ? '' : ` --zookeeper ${release.name}`
}

/** Without a path, a command finds the server of its host. With --connect it does not, so the operator has to add one. */
function withConfig(instruction: string, config: string | undefined): string {
  if (config !== undefined) return instruction.replaceAll('FILES', () => quoted(config))
  if (!instruction.includes('PEERS')) return instruction.replaceAll(' FILES', '')
  return withPlaceholder(instruction)
}

function withPlaceholder(instruction: string): string {
  if (!instruction.includes('FILES')) return instruction
  return `${instruction.replaceAll('FILES', 'ZOO_CFG')}. Replace ZOO_CFG with the path of the server's zoo.cfg`
}

/** A member whose host was not read is taken to be installed like one whose host was. */
function configPathOf({ logged }: MemberFacts, { servers, collected }: Evidence): string | undefined {
  const models = collected === undefined ? [logged] : [logged, ...servers]
  return models.map((server) => server?.config).find((path) => path?.startsWith('/')) ?? undefined
}

export const startStep = ({ id }: MemberFacts): Step => ({
  why: `${id === null ? 'the server' : `server ${id}`} has to load the repaired files`,
  manual: 'Start it once "zkops data doctor" exits with 0.',
})

/** For members that are started by hand, where no command compares their data. */
export const startOrderStep: Step = {
  why: 'the first quorum discards writes that only a stopped member has',
  manual: `Before you start a member, run ${onMemberHost('zkops data doctor ZOO_CFG', 'each')}. Start the one with the highest zxid first, whatever the order below.`,
}

export function ensembleStep(command: string, why: string, { target, savedFlags }: Evidence): Step {
  if (target !== undefined) return { why, command: `zkops ${command}` }
  if (savedFlags === undefined) return { why, manual: `Run "zkops ${command}" with --connect or --ensemble.` }
  return { why, manual: `Where the bundle was collected, run: zkops ${command}${savedFlags}` }
}

/** The findings have the details, so a step repeats only the first clause of the message. */
export function reasonOf({ member, message }: Draft): string {
  const [clause] = message.split('; ')
  return member === undefined || /\bservers? \d/.test(clause!) ? clause! : `server ${member}: ${clause}`
}

export function remedyStep(finding: Draft): Step {
  const { code, member, remedy = `See "zkops explain ${code}".` } = finding
  const why = reasonOf(finding) + detailOf(finding)
  return { why, manual: remedy, code, ...(member !== undefined && { member }), resolves: [finding] }
}

/** The setting or the log message that a general remedy refers to. */
function detailOf({ code, variant, source, excerpt, file = 'zoo.cfg', key = basename(file) }: Draft): string {
  if (source === 'lint') return ` (${key})`
  const isGeneralFailure = code.endsWith('.start-failed') || (code === 'data.config' && variant !== 'class-path')
  return isGeneralFailure && excerpt ? ` (${excerpt})` : ''
}

/** A step that only examines a finding further, for when no remedy can be derived. */
export function readingStep(finding: Draft): Step {
  const { code, next = `zkops explain ${code}`, nextHost } = worded(finding)
  const why = `the evidence does not decide how to resolve ${code}`
  if (nextHost === undefined) return { why, command: next }
  return { why, manual: onHostOf(finding.inquiry!.host!, `run: ${next}`) }
}
