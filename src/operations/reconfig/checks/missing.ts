/* Finds out what `reconfig add` still lacks: access to the hosts, reconfigEnabled, or a login with write access. */

import { configDirectoryCommand } from '../../../ensemble/preflight/config-directory.ts'
import { locateMember } from '../../../hosts/survey/locate.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import type { EnsembleObservation } from '../observe/observe.ts'
import { additionSteps } from './addition-steps.ts'
import { checkAuthorization } from './authorised.ts'

const LOCAL_SHELL = /^(sudo -n )?sh -c$/
const SUPER_DIGEST_SETTING = /^[^#\n]*\.superDigest\s*=/m

export async function missingForAddition(
  seen: EnsembleObservation,
  servers: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { target, overview, access } = seen
  const { code } = checkAuthorization(seen)
  const isEnabled = access.committed !== null && code !== 'refused.reconfig-disabled'
  const located = await Promise.all(
    target.servers.map((server) =>
      server.exec === null ? null : locateMember(server, { signal }).catch(nullUnlessFatal),
    ),
  )
  const surveys = located.flatMap((member) => member?.survey ?? [])
  const hasLocalMember = target.servers.some(({ exec }) => exec === null || LOCAL_SHELL.test(exec))
  const listedMembers = target.servers.map(({ id, host, ports }) => ({ id, host, clientPort: ports.client }))
  return additionSteps({
    target,
    members: listedMembers.length > 0 ? listedMembers : overview.members.map(({ address }) => address),
    servers,
    isEnabled,
    hasWriteAccess: isEnabled ? code !== 'refused.not-authorised' : access.writable === true,
    hasSuperuser: surveys.some(({ flags, files }) =>
      SUPER_DIGEST_SETTING.test([...flags, files.config?.content].join('\n')),
    ),
    hasRoot: target.servers.length > 0 && !hasLocalMember && surveys.every(({ callerUid }) => callerUid === 0),
    preparations: [...new Set(surveys.flatMap((survey) => configDirectoryCommand(survey) ?? []))],
  })
}
