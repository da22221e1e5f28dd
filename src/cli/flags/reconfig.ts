import * as Flags from '@oclif/core/flags'
import type { Progress } from '../../support/progress.ts'
import { ACCEPTABLE_RISKS } from '../../support/reconfig-risks.ts'
import type { Resolver } from '../../target/resolver.ts'
import type { FlagValues } from './common.ts'
import { INSTALL } from './install.ts'
import { LIVE, liveOptions } from './live.ts'

/** Flags shared by all membership changes. */
export const RECONFIG = {
  ...LIVE,
  accept: Flags.option({
    summary: 'Risk to accept, overriding the refusal of the same name.',
    options: [...ACCEPTABLE_RISKS, 'wrong-ensemble'] as const,
    multiple: true,
    helpGroup: 'CHANGE',
  })(),
  strict: Flags.boolean({ summary: 'Treat pre-check warnings as errors.', helpGroup: 'CHANGE' }),
}

/** Flags for commands that create a plan. */
export const PLAN_FLAGS = {
  ...RECONFIG,
  output: Flags.string({
    char: 'o',
    summary: 'Only save the plan here, for "zkops reconfig apply".',
    helpValue: '<plan.json>',
    helpGroup: 'CHANGE',
  }),
}

/** Flags for commands that can remove members. */
export const REMOVAL_FLAGS = {
  ...PLAN_FLAGS,
  stop: Flags.boolean({
    summary: 'Stop and disable removed servers; needs host access.',
    helpGroup: 'CHANGE',
  }),
}

/** Flags for commands that add members. A saved plan cannot hold the joiners' files, which may contain secrets. */
export const JOINER_FLAGS = { ...INSTALL, install: { ...INSTALL.install, exclusive: ['output'] } }

export const installOf = ({ install, wait }: FlagValues<typeof JOINER_FLAGS>, progress: Progress) =>
  install ? { waitMs: wait, progress } : undefined

export const JOURNAL = Flags.string({
  summary: 'Journal id, from the status command (default: the newest unfinished one of the ensemble).',
  helpValue: '<id>',
})

export async function reconfigOptions(
  flags: FlagValues<typeof RECONFIG> & { readonly stop?: boolean },
  targets: Resolver,
) {
  return {
    live: await targets.live({ ...liveOptions(flags), reaches: 'hosts' }),
    accept: flags.accept?.filter((risk) => risk !== 'wrong-ensemble') ?? [],
    strict: flags.strict,
    stop: flags.stop,
  }
}

/** An abort changes no member and never prompts. */
export const ABORT = { ...LIVE, journal: JOURNAL }
