import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { inGroup, textFlag } from './common.ts'

/** Flags for changes that can lose data if the user accepts the loss. */
export const ACCEPT_LOSS = inGroup('CHANGE', {
  'accept-loss': Flags.boolean({
    summary:
      'Accept the data loss or unverified data that the plan reports. Applying the plan then requires confirmation.',
  }),
  confirm: textFlag(
    'Confirmation for --accept-loss --execute: the output directory, or the zxid range that a repair discards.',
    '<text>',
  ),
})

/** Throws `usage` if --accept-loss and --execute are passed and --confirm does not match `target`. */
export function checkConfirmed(
  flags: { readonly 'accept-loss': boolean; readonly confirm: string | undefined; readonly execute: boolean },
  target: string,
): void {
  if (flags['accept-loss'] && flags.execute) requireConfirmation('--accept-loss with --execute', flags.confirm, target)
}

/** Throws `usage` unless `typed` equals `target`. `flags` names the flags that require the confirmation. */
export function requireConfirmation(flags: string, typed: string | undefined, target: string): void {
  if (typed === target) return
  throw new ZkopsError('usage', `${flags} requires --confirm ${quoted(target)}`, {
    hint: 'Run with --dry-run first to see what would be lost.',
  })
}

/** The arguments for a suggested command whose plan the user has not seen yet. */
export function withoutConsent(argv: readonly string[]): readonly string[] {
  return argv.filter((word, i) => !/^(-y|--yes|--execute|--confirm(=.*)?)$/.test(word) && argv[i - 1] !== '--confirm')
}
