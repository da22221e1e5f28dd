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

import type { RollMember } from '../../change/restart/view.ts'
import { parseProperties } from '../../config/java/properties.ts'
import { isSince, releaseOf } from '../../config/release.ts'
import { rewriteProperties } from '../../config/rewrite.ts'
import { passwordIn } from '../../ensemble/inventory/password.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { Count } from '../../support/json-types.ts'
import { type ConfigDiff, diffOf } from './config-diff.ts'
import { draftPhase, type MemberDraft, memberOf } from './draft.ts'
import { readSavedDrafts, savedFilesDirectory, saveFiles } from './kept-files.ts'
import { lintDrafts } from './lint-drafts.ts'
import { configOf, readConfig } from './member-config.ts'
import { releaseFor } from './preflight.ts'
import { checkReplaceable } from './replaceable.ts'
import { probePorts, protocolChecks, SILENCE_MS, stageBlocker } from './tls-probes.ts'
import {
  acceptsTls,
  currentStage,
  isBefore,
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

/**
 * Plans the roll: finds each member's current stage, drafts one phase for each remaining stage, and checks the files
 * and the stores. `onDiffs` receives the diffs for display.
 */
export function tlsKind(options: TlsOptions, onDiffs: (diffs: readonly PhaseDiff[]) => void): RollKindOf {
  return async (env) => {
    const { members, observer } = env
    if (members.every(({ state }) => state === 'standalone')) {
      const why = 'a standalone server has no quorum connections. For client TLS, use "zkops roll config"'
      return { kind: 'roll tls', phases: [], refused: refusal('standalone', why) }
    }

    const configsById = new Map(
      await Promise.all(members.map(async (member) => [member.id, await readConfig(member, env)] as const)),
    )
    const ports = await probePorts(observer.first, env, SILENCE_MS, (id) => acceptsTls(configsById.get(id)!))
    const startStages = new Map(
      ports.map((port) => [port.member.id, currentStage(port, configsById.get(port.member.id)!, options.off)]),
    )
    const stages = stagesFrom([...startStages.values()], options.off)
    const phases = await draftPhases(stages, startStages, configsById, options, env)
    const diff = (draft: MemberDraft): ConfigDiff => diffOf(draft, releaseFor(memberOf(draft, env), env))
    onDiffs(phases.flatMap(({ drafts }, i) => drafts.map((draft) => ({ phase: i + 1, ...diff(draft) }))))

    // This check covers the whole change, from each member's current file to its last draft.
    const fileJudgement = await checkReplaceable(
      lastDrafts(phases).map((draft) => ({ ...draft, before: configsById.get(draft.id)! })),
      env,
    )
    const storeJudgement = options.off || phases.length === 0 ? null : await judgeStores(lastDrafts(phases), env)
    const lintJudgement = await lintPhases(phases, env)
    return {
      ...buildRollKind(phases, options.off, env),
      base: {
        from: Object.fromEntries([...startStages].map(([id, stage]) => [id, STAGE_NAMES[stage]])),
        to: STAGE_NAMES[targetStage(options)],
      },
      refused:
        notReadyRefusal(members, env) ??
        releaseTooOldRefusal(members) ??
        fileJudgement.refused ??
        storeJudgement?.refused ??
        lintJudgement.refused,
      findings: [...fileJudgement.findings, ...(storeJudgement?.findings ?? []), ...lintJudgement.findings],
      begin: async () => {
        for (const { directory, drafts } of phases) await saveFiles(directory, drafts)
      },
    }
  }
}

/** Returns the judgement of the first phase that is refused, or else the roll's own findings about the last phase. */
async function lintPhases(phases: readonly Phase[], env: RollEnv): Promise<Judgement> {
  const judgements: Judgement[] = []
  for (const { drafts } of phases) judgements.push(await lintDrafts(drafts, env))
  const firstFailure = judgements.find(({ refused }) => refused !== null)
  if (firstFailure !== undefined) return firstFailure

  // The linter's warnings about a half-finished migration are expected, so they are left out.
  const lastFindings = judgements.at(-1)?.findings ?? []
  return { refused: null, findings: lastFindings.filter(({ code }) => code.startsWith('roll.')) }
}

/** Rebuilds the roll from its journal and the saved files. */
export function resumedTls({ off, phases }: KindData['roll tls']): RollKindOf {
  return async (env) => {
    const savedPhases = phases.map(async ({ to, folder: directory }) => ({
      to,
      directory,
      drafts: await readSavedDrafts(directory, env),
    }))
    return buildRollKind(await Promise.all(savedPhases), off, env)
  }
}

const TEXT_BY_STAGE = ['plaintext only', 'send plaintext, accept both', 'send TLS, accept both', 'TLS only'] as const

function buildRollKind(phases: readonly Phase[], off: boolean, env: RollEnv): RollKind<'roll tls'> {
  return {
    kind: 'roll tls',
    phases: phases.map(({ to, directory, drafts }, i): RollPhase => {
      const detailPrefix = `phase ${i + 1} of ${phases.length}: ${TEXT_BY_STAGE[to]}; `
      return { ...draftPhase(drafts, directory, env, detailPrefix), gate: (view) => stageBlocker(view, to, off, env) }
    }),
    data: { off, phases: phases.map(({ to, directory }) => ({ to, folder: directory })) },
    undo: `zkops roll tls${off ? '' : ' --off'}${env.flags}`,
    checks: async () => {
      // A port that stays silent counts as accepting plaintext. A TLS-only port rejects plaintext at once unless the
      // member is busy, so the probe waits for the full timeout when TLS is expected.
      const silenceMs = off ? SILENCE_MS : env.found.target.timeoutMs
      return protocolChecks(await probePorts(await env.observer.poll(), env, silenceMs, () => !off), off)
    },
  }
}

/** Drafts the files of each stage. A member's draft starts from the result of its previous one. */
async function draftPhases(
  stages: readonly Stage[],
  startStages: ReadonlyMap<number, Stage>,
  configsById: ReadonlyMap<number, Uint8Array>,
  options: TlsOptions,
  env: RollEnv,
): Promise<readonly Phase[]> {
  const latestContents = new Map(configsById)
  const paths = new Map<RollMember, string>()
  for (const member of env.members) paths.set(member, (await configOf(member, env)).file)
  return stages.map((to) => {
    const dueMembers = env.members.filter(({ id }) => isBefore(startStages.get(id)!, to, options.off))
    const drafts = dueMembers.map((member): MemberDraft => {
      const before = latestContents.get(member.id)!
      const changes = new Map([...storeSettings(member, options), ...Object.entries(SETTINGS[to])])
      const after = rewriteProperties(parseProperties(before), changes)
      latestContents.set(member.id, after)
      return { id: member.id, file: paths.get(member)!, before, after }
    })
    return { to, drafts, directory: savedFilesDirectory(drafts) }
  })
}

function storeSettings({ id, address }: RollMember, options: TlsOptions) {
  const { keyStore, trustStore, storePasswordFile, trustStorePasswordFile = storePasswordFile } = options
  const expandPath = (file: string) => file.replaceAll('{id}', String(id)).replaceAll('{host}', address.host)
  const stores = [
    ['keyStore', keyStore, storePasswordFile],
    ['trustStore', trustStore, trustStorePasswordFile],
  ] as const
  const settings = new Map<string, string>()
  for (const [store, file, passwordFile] of stores) {
    if (file !== undefined) settings.set(`ssl.quorum.${store}.location`, expandPath(file))
    if (passwordFile !== undefined) settings.set(`ssl.quorum.${store}.password`, passwordIn(passwordFile))
  }
  return settings
}

/** The last draft of each member. */
const lastDrafts = (phases: readonly Phase[]): readonly MemberDraft[] => [
  ...new Map(phases.flatMap(({ drafts }) => drafts.map((draft) => [draft.id, draft]))).values(),
]

function notReadyRefusal(members: readonly RollMember[], { flags }: RollEnv): Refusal | null {
  const notReadyMember = members.find(({ ready }) => !ready)
  if (notReadyMember === undefined) return null
  const why = `${notReadyMember.name} is ${notReadyMember.state}, and could not rejoin the others after the change. Start it first: zkops roll restart --member ${notReadyMember.id}${flags}`
  return { code: 'refused.degraded', why, counterexample: { server: notReadyMember.id, state: notReadyMember.state } }
}

function releaseTooOldRefusal(members: readonly RollMember[]): Refusal | null {
  const outdatedMember = members.find(({ version }) => {
    const release = releaseOf(version ?? '')
    return release !== undefined && !isSince(release, '3.5.5')
  })
  if (outdatedMember === undefined) return null
  const why = `${outdatedMember.name} runs ${outdatedMember.version}, but quorum TLS requires 3.5.5 or later`
  return { code: 'refused.release', why, counterexample: { server: outdatedMember.id, runs: outdatedMember.version } }
}
