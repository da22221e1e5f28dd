/* The flags with which a command puts its result on the hosts. */

import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { Reaches, Resolver } from '../../target/resolver.ts'
import { accept, duration, type FlagValues } from './common.ts'
import type { MemberFlags } from './input.ts'
import { type CREDENTIAL_FILES, credentialFileOptions } from './live.ts'

export const INSTALL = {
  install: Flags.boolean({
    summary:
      'Put the files on the hosts through an address in --connect or an inventory, start the servers and verify them.',
  }),
  wait: duration({
    summary: 'Timeout for the start of a server (default: 3m, and more for a large tree).',
    dependsOn: ['install'],
  }),
}

/** For a flag that only --install makes optional. */
export const missingFlag = (flag: string): ZkopsError =>
  new ZkopsError('usage', `missing required flag ${flag}`, {
    missing: 'argument',
    hint: 'To put the files on the hosts instead, pass --install.',
  })

type InstallFlags = FlagValues<typeof INSTALL> &
  Omit<MemberFlags, 'member'> &
  Partial<FlagValues<typeof CREDENTIAL_FILES>> & { readonly accept?: string | readonly string[] | undefined }

/** Undefined without --install. */
export async function installOptions(flags: InstallFlags, targets: Resolver, context: TaskContext, reaches?: Reaches) {
  if (!flags.install) return undefined
  const risks = [flags.accept ?? []].flat()
  return { live: await liveTarget(flags, targets, reaches), waitMs: flags.wait, accept: risks, ...context }
}

export function liveTarget(flags: InstallFlags, targets: Resolver, reaches?: Reaches): ReturnType<Resolver['live']> {
  const { inventory, ensemble, connect, sudo } = flags
  return targets.live({ inventory, ensemble, connect, sudo, reaches, ...credentialFileOptions(flags) })
}

/** For the commands that replace the members' data. */
export const ACCEPT_INSTALL = accept('wrong-ensemble', 'secret-readable')
