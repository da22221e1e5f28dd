/*
 * A server stores a membership by replacing its zoo.cfg with a new file, whose mode follows from the server's umask
 * (QuorumPeerConfig.editStaticConfig). Only a private directory or a strict umask therefore keeps a secret in it. Pure.
 */

import { posix } from 'node:path'
import { modeGrants, READ } from '../../datadir/access/permissions.ts'
import { isOpenToOthers, type NextStart } from '../../hosts/survey/next-start.ts'
import { isSecretName } from '../../support/secrets.ts'
import { call } from '../../support/shell-words.ts'

/** Warns if the rewrite would let all users read a secret that they cannot read now. */
export function exposureWarning(id: number, { survey, config }: NextStart): string | undefined {
  const secretKeys = [...config.settings.values()].flatMap(({ key, value }) => (isSecretName(key) && value ? key : []))
  const umask = survey.process?.umask
  const mode = survey.paths.get(config.file)?.mode
  if (secretKeys.length === 0 || umask === undefined || mode === undefined) return undefined

  const directory = posix.dirname(config.file)
  const losesPrivacy = !modeGrants(mode, 'others', READ) && modeGrants(~umask, 'others', READ)
  if (!losesPrivacy || !isOpenToOthers(directory, survey)) return undefined
  const problem = `server ${id} will rewrite ${config.file} with umask ${umask.toString(8).padStart(4, '0')}, so that all users can read ${secretKeys.join(', ')}`
  return `${problem}. First run on its host, and on a new host that has this directory: ${call('sudo', 'chmod', 'o-rwx', directory)}`
}
