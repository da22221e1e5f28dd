/* Verifies after the restarts that a membership change would be accepted and stored. */

import type { RollMember } from '../../../change/restart/view.ts'
import type { Check } from '../../../support/change.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import { DYNAMIC_FILE, keysOf } from '../../roll/file-membership.ts'
import { readConfig } from '../../roll/member-config.ts'
import type { RollEnv } from '../../roll/work.ts'
import { inconclusive, probeWriteAccess } from '../access-probes.ts'
import type { Sessions } from '../sessions.ts'
import { leaderAccepts, toObservedMember } from './survey.ts'

export async function verifyEnabled(env: RollEnv, sessions: Sessions): Promise<readonly Check[]> {
  const { members } = await env.observer.poll()
  const enabled = await leaderAccepts(members, sessions)
  const writable = await Promise.all(
    members.map((member) => sessions.at(toObservedMember(member), probeWriteAccess).catch(inconclusive)),
  )
  const files = await Promise.all(members.map(async (member) => keysOf(await readConfig(member, env))))
  const access = 'write access to /zookeeper/config'
  return [
    {
      check: 'reconfigEnabled',
      ok: enabled,
      detail:
        enabled === null
          ? 'no session with the leader'
          : `the leader ${enabled ? 'accepts' : 'rejects'} reconfig requests`,
    },
    sessions.credentials === null && sessions.access.sasl === null && writable.includes(false)
      ? { check: access, ok: null, detail: 'no password was given' }
      : checkAllMembers(access, members, writable, 'the login was rejected'),
    checkAllMembers(
      'membership stored in a dynamic file',
      members,
      files.map((keys) => keys.has(DYNAMIC_FILE)),
      'make the directory of zoo.cfg writable for the server, and restart it',
    ),
    { check: 'standaloneEnabled', ok: null, detail: `false in zoo.cfg; ${SETUP_GAPS.unreported}` },
  ]
}

function checkAllMembers(
  check: string,
  members: readonly RollMember[],
  results: readonly (boolean | null)[],
  failure: string,
): Check {
  const names = (result: boolean | null): string =>
    members.flatMap(({ name }, i) => (results[i] === result ? [name] : [])).join(', ')
  if (results.includes(false)) return { check, ok: false, detail: `${names(false)}: ${failure}` }
  if (results.includes(null)) return { check, ok: null, detail: `no session with ${names(null)}` }
  return { check, ok: true, detail: names(true) }
}
