/*
 * `roll tls`: enables or disables quorum TLS without downtime, in these stages:
 *
 *   0  nothing set                             sends and accepts only plaintext
 *   1  portUnification=true, sslQuorum=false   sends plaintext, accepts both
 *   2  portUnification=true, sslQuorum=true    sends TLS, accepts both
 *   3  portUnification=false, sslQuorum=true   sends and accepts only TLS
 *
 * 1. Each member's stage is derived from its election port and its file, so a roll can start from a partial migration.
 *    A step that may already be done is repeated, which is harmless.
 * 2. Each stage is completed on all members before the next, because only adjacent stages are compatible.
 * 3. No member stops accepting a protocol while another still sends it. The preflight checks the handshakes before each
 *    restart.
 */

import type { RollMember, RollView } from '../../change/restart/view.ts'
import { parseProperties } from '../../config/java/properties.ts'
import { isSince, releaseOf } from '../../config/release.ts'
import { rewriteProperties } from '../../config/rewrite.ts'
import { routesOf } from '../../ensemble/access.ts'
import { passwordIn } from '../../ensemble/inventory/target.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import { type Check, type Refusal, refusal } from '../../support/change.ts'
import type { Count } from '../../support/json-types.ts'
import { type ConfigDiff, diffOf } from './config-diff.ts'
import { draftPhase, type MemberDraft, memberOf } from './draft.ts'
import { readSavedDrafts, savedFilesDirectory, saveFiles } from './kept-files.ts'
import { lintDrafts } from './lint-drafts.ts'
import { configOf, readConfig } from './member-config.ts'
import { releaseFor } from './preflight.ts'
import { checkReplaceable } from './replaceable.ts'
import {
  acceptsTls,
  currentStage,
  isBefore,
  type MemberPort,
  memberPorts,
  SENDS_PLAIN,
  SENDS_TLS,
  SETTINGS,
  STAGE_NAMES,
  type Stage,
  stagesFrom,
  targetStage,
} from './tls-stages.ts'
import { judgeStores } from './tls-stores.ts'
import type { KindData, RollEnv, RollKind, RollKindOf, RollPhase } from './work.ts'

export interface TlsOptions {
  /** Disable TLS. */
  readonly off: boolean
  /** Paths on the members, in which {id} and {host} are substituted. Undefined keeps the paths in their files. */
  readonly keyStore: string | undefined
  readonly trustStore: string | undefined
  /** A local file. The password is written only to the members' configuration files. */
  readonly storePasswordFile: string | undefined
  /** Takes the place of `storePasswordFile` for the trust store. */
  readonly trustStorePasswordFile?: string | undefined
}

/** The changes to a member's file in one phase. */
export interface PhaseDiff extends ConfigDiff {
  /** @description Numbered from 1. Each phase is completed on all members before the next starts. */
  readonly phase: Count
}

interface Phase {
  readonly to: Stage
  /** The directory with the phase's saved files. */
  readonly directory: string
  readonly drafts: readonly MemberDraft[]
}

/** `onDiffs` receives the diffs for display. */
export function tlsKind(options: TlsOptions, onDiffs: (diffs: readonly PhaseDiff[]) => void): RollKindOf {
  return async (env) => {
    const { members, observer } = env
    if (members.every(({ state }) => state === 'standalone')) {
      const why = 'a standalone server has no quorum connections. For client TLS, use "zkops roll config"'
      return { kind: 'roll tls', phases: [], refused: refusal('standalone', why) }
    }

    const files = new Map(
      await Promise.all(members.map(async (member) => [member.id, await readConfig(member, env)] as const)),
    )
    const ports = await portsOf(observer.first, env, SILENCE_MS, (id) => acceptsTls(files.get(id)!))
    const from = new Map(
      ports.map((port) => [port.member.id, currentStage(port, files.get(port.member.id)!, options.off)]),
    )
    const stages = stagesFrom([...from.values()], options.off)
    const phases = await phasesOf(stages, from, files, options, env)
    const diff = (draft: MemberDraft): ConfigDiff => diffOf(draft, releaseFor(memberOf(draft, env), env))
    onDiffs(phases.flatMap(({ drafts }, i) => drafts.map((draft) => ({ phase: i + 1, ...diff(draft) }))))

    const replaceable = await checkReplaceable(
      lastDrafts(phases).map((draft) => ({ ...draft, before: files.get(draft.id)! })),
      env,
    )
    const stores = options.off || phases.length === 0 ? null : await judgeStores(lastDrafts(phases), env)
    const linted: Judgement[] = []
    for (const { drafts } of phases) linted.push(await lintDrafts(drafts, env))
    const failed = linted.find(({ refused }) => refused !== null)
    // Warnings about a half-finished migration are expected between the phases.
    const shownFindings =
      failed?.findings ?? linted.at(-1)?.findings.filter(({ code }) => code.startsWith('roll.')) ?? []
    return {
      ...kindOf(phases, options.off, env),
      base: {
        from: Object.fromEntries([...from].map(([id, stage]) => [id, STAGE_NAMES[stage]])),
        to: STAGE_NAMES[targetStage(options)],
      },
      refused:
        notReadyRefusal(members, env) ??
        releaseTooOldRefusal(members) ??
        replaceable.refused ??
        stores?.refused ??
        failed?.refused ??
        null,
      findings: [...replaceable.findings, ...(stores?.findings ?? []), ...shownFindings],
      begin: async () => {
        for (const { directory, drafts } of phases) await saveFiles(directory, drafts)
      },
    }
  }
}

/** Rebuilds the roll from its journal and the saved files. */
export function resumedTls({ off, phases }: KindData['roll tls']): RollKindOf {
  return async (env) => {
    const savedPhases = phases.map(async ({ to, folder: directory }) => ({
      to,
      directory,
      drafts: await readSavedDrafts(directory, env),
    }))
    return kindOf(await Promise.all(savedPhases), off, env)
  }
}

const PHASE_TEXT = ['plaintext only', 'send plaintext, accept both', 'send TLS, accept both', 'TLS only'] as const

function kindOf(phases: readonly Phase[], off: boolean, env: RollEnv): RollKind<'roll tls'> {
  return {
    kind: 'roll tls',
    phases: phases.map(({ to, directory, drafts }, i): RollPhase => {
      const what = `phase ${i + 1} of ${phases.length}: ${PHASE_TEXT[to]}; `
      return { ...draftPhase(drafts, directory, env, what), gate: (view) => stageBlocker(view, to, off, env) }
    }),
    data: { off, phases: phases.map(({ to, directory }) => ({ to, folder: directory })) },
    undo: `zkops roll tls${off ? '' : ' --off'}${env.flags}`,
    checks: async () => {
      // A port rejects plaintext immediately, unless the member is busy.
      const silenceMs = off ? SILENCE_MS : env.found.target.timeoutMs
      return checksOf(await portsOf(await env.observer.poll(), env, silenceMs, () => !off), off)
    },
  }
}

const SILENCE_MS = 1000

function portsOf(
  view: RollView,
  { found, signal }: RollEnv,
  silenceMs: number | null,
  acceptsTls: (id: number) => boolean,
): Promise<readonly MemberPort[]> {
  const { timeoutMs } = found.target
  const routes = routesOf(found.target)
  return memberPorts(view, { timeoutMs, routes, signal, silenceMs, acceptsTls })
}

async function phasesOf(
  stages: readonly Stage[],
  from: ReadonlyMap<number, Stage>,
  files: ReadonlyMap<number, Uint8Array>,
  options: TlsOptions,
  env: RollEnv,
): Promise<readonly Phase[]> {
  const present = new Map(files)
  const paths = new Map<RollMember, string>()
  for (const member of env.members) paths.set(member, (await configOf(member, env)).file)
  return stages.map((to) => {
    const due = env.members.filter(({ id }) => isBefore(from.get(id)!, to, options.off))
    const drafts = due.map((member): MemberDraft => {
      const before = present.get(member.id)!
      const changes = new Map([...storeKeys(member, options), ...Object.entries(SETTINGS[to])])
      const after = rewriteProperties(parseProperties(before), changes)
      present.set(member.id, after)
      return { id: member.id, file: paths.get(member)!, before, after }
    })
    return { to, drafts, directory: savedFilesDirectory(drafts) }
  })
}

function storeKeys({ id, address }: RollMember, options: TlsOptions) {
  const { keyStore, trustStore, storePasswordFile, trustStorePasswordFile = storePasswordFile } = options
  const expandPath = (file: string) => file.replaceAll('{id}', String(id)).replaceAll('{host}', address.host)
  const given = [
    ['keyStore', keyStore, storePasswordFile],
    ['trustStore', trustStore, trustStorePasswordFile],
  ] as const
  const settings = new Map<string, string>()
  for (const [store, file, passwordFile] of given) {
    if (file !== undefined) settings.set(`ssl.quorum.${store}.location`, expandPath(file))
    if (passwordFile !== undefined) settings.set(`ssl.quorum.${store}.password`, passwordIn(passwordFile))
  }
  return settings
}

/** The last draft of each member. */
const lastDrafts = (phases: readonly Phase[]): readonly MemberDraft[] => [
  ...new Map(phases.flatMap(({ drafts }) => drafts.map((draft) => [draft.id, draft]))).values(),
]

/** Returns why this stage may not begin: every member must already accept its protocol. */
async function stageBlocker(view: RollView, to: Stage, off: boolean, env: RollEnv): Promise<string | undefined> {
  if (to === SENDS_PLAIN && !off) return undefined
  const wanted = off && to < SENDS_TLS ? 'plain' : 'tls'
  const ports = await portsOf(view, env, wanted === 'tls' ? null : SILENCE_MS, () => wanted === 'tls')
  const incompatible = ports.find(({ protocol }) => protocol !== 'unseen' && protocol !== 'both' && protocol !== wanted)
  return incompatible && `${incompatible.member.name} does not accept ${wanted === 'tls' ? 'TLS' : 'plaintext'} yet`
}

function checksOf(ports: readonly MemberPort[], off: boolean): readonly Check[] {
  const wanted = off ? 'plain' : 'tls'
  const others = ports.filter(({ protocol }) => protocol !== wanted && protocol !== 'unseen')
  const unreachablePorts = ports.filter(({ protocol }) => protocol === 'unseen')
  const names = (all: readonly MemberPort[]) => all.map(({ member }) => member.name).join(', ')

  const check = off ? 'members speak plain with each other' : 'members speak TLS with each other, and refuse plain'
  if (others.length > 0) return [{ check, ok: false, detail: `failed on ${names(others)}` }]
  if (unreachablePorts.length > 0) {
    return [{ check, ok: null, detail: `the election port is unreachable from this host: ${names(unreachablePorts)}` }]
  }
  return [{ check, ok: true, detail: `checked on the election ports of ${names(ports)}` }]
}

function notReadyRefusal(members: readonly RollMember[], { flags }: RollEnv): Refusal | null {
  const notReadyMember = members.find(({ ready }) => !ready)
  if (notReadyMember === undefined) return null
  const why = `${notReadyMember.name} is ${notReadyMember.state}, and could not rejoin the others after the change. Start it first: zkops roll restart --member ${notReadyMember.id}${flags}`
  return { code: 'refused.degraded', why, counterexample: { server: notReadyMember.id, state: notReadyMember.state } }
}

function releaseTooOldRefusal(members: readonly RollMember[]): Refusal | null {
  const old = members.find(({ version }) => {
    const release = releaseOf(version ?? '')
    return release !== undefined && !isSince(release, '3.5.5')
  })
  if (old === undefined) return null
  const why = `${old.name} runs ${old.version}, but quorum TLS requires 3.5.5 or later`
  return { code: 'refused.release', why, counterexample: { server: old.id, runs: old.version } }
}
