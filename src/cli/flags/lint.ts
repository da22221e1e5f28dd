import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Resolver } from '../../target/resolver.ts'
import { COMMA_SEPARATED, SERVER_USER } from './common.ts'
import { type MemberFlags, membersOf } from './input.ts'

/** From the most severe to the least. `warning` is the severity of high and medium, so it equals medium. */
const THRESHOLDS = ['never', 'error', 'high', 'medium', 'warning', 'low', 'info'] as const

export const LINT_CHECKS = {
  'check-files': Flags.boolean({
    summary: 'Check myid, directories, data size, key stores and permissions on this machine.',
  }),
  user: SERVER_USER,
  resolve: Flags.boolean({ summary: 'Resolve the host of every server.N entry.' }),
  detect: Flags.boolean({ summary: 'Compare heap, swap and open file limits with this machine.' }),
  live: Flags.boolean({ summary: 'Compare the files with the running members, or those of --ensemble or --connect.' }),
}

export const LINT_POLICY = {
  ignore: Flags.string({
    summary: 'Finding code to ignore; repeat the flag or separate codes with commas.',
    helpValue: '<code>',
    ...COMMA_SEPARATED,
  }),
  'fail-on': Flags.option({
    summary: 'Lowest level that causes exit code 1.',
    options: THRESHOLDS,
    default: 'warning',
  })(),
}

export function reachesLevel(findings: readonly Finding[], threshold: (typeof THRESHOLDS)[number]): boolean {
  const failingLevels: readonly string[] = THRESHOLDS.slice(0, THRESHOLDS.indexOf(threshold) + 1)
  const faults = findings.filter(({ code }) => code !== 'config.not-secured')
  return faults.some(({ level, severity }) => failingLevels.includes(level?.toLowerCase() ?? severity))
}

/** Without paths, the members' own files are linted. With paths, --ensemble only selects what they are compared with. */
export function lintedMembers(
  paths: readonly unknown[],
  flags: MemberFlags & Record<'check-files' | 'detect', boolean>,
  targets: Resolver,
) {
  const members = paths.length > 0 && flags.member === undefined ? undefined : membersOf(flags, targets)
  if (members === undefined) {
    if (paths.length === 0) throw new ZkopsError('usage', 'missing argument CONFIGS', { missing: 'files' })
    return undefined
  }
  if (paths.length > 0) throw new ZkopsError('usage', `cannot read both --member and "${paths[0]}": pass one of them`)
  if (!flags['check-files'] && !flags.detect) return members
  const localFlag = flags.detect ? '--detect' : '--check-files'
  throw new ZkopsError('usage', `${localFlag} checks this machine, so it requires a path`, {
    hint: 'Run it on the member, or check the hosts of all members with "zkops health check".',
  })
}
