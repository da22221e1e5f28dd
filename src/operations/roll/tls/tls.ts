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

import { refusal } from '../../../support/change.ts'
import type { Count } from '../../../support/json-types.ts'
import { type ConfigDiff, diffOf } from '../config/diff.ts'
import { draftPhase, type MemberDraft, memberOf } from '../drafts/draft.ts'
import { readSavedDrafts, saveFiles } from '../drafts/kept-files.ts'
import { releaseFor } from '../members/member-facts.ts'
import type { KindData, RollEnv, RollKind, RollKindOf, RollPhase } from '../work.ts'
import { judgeMigration } from './checks.ts'
import { draftMigration, type Phase, type TlsOptions } from './migration.ts'
import { type Passwords, withoutPasswordFiles, writePasswordFiles } from './passwords.ts'
import { probePorts, protocolChecks, SILENCE_MS, stageBlocker } from './probes.ts'
import { STAGE_NAMES, targetStage } from './stages.ts'

/** The changes to a member's file in one phase. */
export interface PhaseDiff extends ConfigDiff {
  /** @description Numbered from 1. Each phase is completed on all members before the next starts. */
  readonly phase: Count
}

/**
 * Plans the roll: finds each member's current stage, drafts one phase for each remaining stage, and checks the files
 * and the stores. `onDiffs` receives the diffs for display.
 */
export function tlsKind(options: TlsOptions, onDiffs: (diffs: readonly PhaseDiff[]) => void): RollKindOf {
  return async (env) => {
    if (env.members.every(({ state }) => state === 'standalone')) {
      const why = 'a standalone server has no quorum connections. For client TLS, see: zkops help secure-an-ensemble'
      return { kind: 'roll tls', phases: [], refused: refusal('standalone', why) }
    }

    const migration = await draftMigration(options, env)
    const { startStages, passwords, phases } = migration
    const diff = (draft: MemberDraft): ConfigDiff => diffOf(draft, releaseFor(memberOf(draft, env), env))
    onDiffs(phases.flatMap(({ drafts }, i) => drafts.map((draft) => ({ phase: i + 1, ...diff(draft) }))))

    const { refused, findings } = await judgeMigration(migration, options, env)
    const kind = buildRollKind(phases, options.off, env)
    return {
      ...kind,
      phases: kind.phases.map((phase, i) => withPasswords(phase, passwords, i === 0)),
      base: {
        from: Object.fromEntries([...startStages].map(([id, stage]) => [id, STAGE_NAMES[stage]])),
        to: STAGE_NAMES[targetStage(options)],
      },
      refused,
      findings,
      begin: async () => {
        for (const { directory, drafts } of phases) await saveFiles(directory, drafts)
        await writePasswordFiles(passwords, env)
      },
    }
  }
}

/** The password files are created after the confirmation, so the checks of the plan cannot read them. */
function withPasswords(phase: RollPhase, passwords: Passwords, isFirst: boolean): RollPhase {
  return {
    ...phase,
    detail(member) {
      const paths = isFirst ? passwords.get(member.id)!.flatMap(({ file }) => file?.path ?? []) : []
      return (
        phase.detail!(member) + (paths.length === 0 ? '' : `; only the server can read the new ${paths.join(' and ')}`)
      )
    },
    writtenConfig: (member) => phase.newConfig!(member),
    newConfig(member) {
      const config = phase.newConfig!(member)
      return config === undefined ? undefined : withoutPasswordFiles(config, passwords.get(member.id)!)
    },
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
