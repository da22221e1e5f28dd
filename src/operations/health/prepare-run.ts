/* Turns the options of a health check into a run: its target, rules, thresholds and state files. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { FoundTarget, Target } from '../../ensemble/inventory/target.ts'
import type { Job } from '../../ensemble/state/state.ts'
import { stateFileFor } from '../../ensemble/state/state-owner.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { CheckOptions } from './check.ts'
import { chosenRules, type LimitsOf, limitsFrom } from './limits.ts'
import type { Rule } from './rule.ts'
import { clientPort } from './rules/client-ports.ts'

export interface Run {
  readonly job: Job
  /** Explains why the default state file is not used. */
  readonly note?: Finding
  readonly found: FoundTarget
  readonly rules: readonly Rule[]
  readonly limits: LimitsOf
  readonly options: CheckOptions
  /** The state file to write, if any. */
  readonly file: string | null
  /** The state file of the whole ensemble, next to which earlier releases stored its maintenance window. */
  readonly ensembleFile: string | null
}

/** Resolves the target, the rules and the state files, and waits for the splay. */
export async function prepareRun(options: CheckOptions): Promise<Run> {
  const found = options.live
  const { target } = found
  const repository = options.backup ?? target.backup
  if (repository === undefined && options.only.some((name) => name.endsWith('backup-age'))) {
    throw new ZkopsError('usage', 'the rule backup-age requires --repo')
  }

  const limits = limitsFrom(target.thresholds, options)
  // Switching off both thresholds of client-port is the same as skipping the rule.
  const probesPorts = limits(clientPort).warn !== null || limits(clientPort).critical !== null
  const skip = probesPorts ? options.skip : [...options.skip, clientPort.code]
  const rules = chosenRules(options.only, skip).filter((rule) => rule.perMember || options.server === undefined)

  const ensembleFile = stateFileFor(target, options.state) ?? null
  const file = stateFileFor(target, options.state, options.server) ?? null
  await sleep(Math.random() * options.splayMs, undefined, { signal: options.signal })
  const local = options.local ?? (await localByDefault(target, options))
  const resolvedOptions = { ...options, skip, backup: repository, local }
  return { found, rules, limits, options: resolvedOptions, file, ensembleFile, job: jobOf(options) }
}

/** A probe of one member gets no host checks, because a full disk must not make its platform restart the server. */
async function localByDefault(target: Target, { server }: CheckOptions): Promise<true | undefined> {
  const hasOwnAccess = target.source.kind === 'host' || target.servers.some(({ exec }) => exec !== null)
  if (hasOwnAccess || server !== undefined || process.env.ZKOPS_NO_LOCAL) return undefined
  const { hasLocalMember } = await import('./local-member.ts')
  // False would also switch off the checks through exec.
  return hasLocalMember(target) ? true : undefined
}

/**
 * Several jobs can share a state file, each with its own previous run. A job is identified by its output and its flags,
 * which are written as in "local=true skip=latency skip=purge".
 */
function jobOf({ output = 'plain', only, skip, warn, critical, local, backup, remindMs }: CheckOptions): Job {
  const flags = Object.entries({ only, skip, warn, critical, local, repo: backup?.repo, remindMs })
  const settings = flags.flatMap(([name, value]) => [value ?? []].flat().map((entry) => `${name}=${entry}`))
  return { output, settings: settings.sort().join(' ') }
}
