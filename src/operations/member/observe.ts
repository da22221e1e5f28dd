/* Observes the ensemble and opens the files of the member that a change selects. */

import { existsSync } from 'node:fs'
import { withoutOutsiders } from '../../change/member/outsiders.ts'
import type { RestartEnv } from '../../change/restart/commands.ts'
import { surveyOf } from '../../change/restart/member-survey.ts'
import { observerOf } from '../../change/restart/observer.ts'
import { knownServers } from '../../change/restart/rollout.ts'
import { actionMember, type RollMember } from '../../change/restart/view.ts'
import { assumedVersions } from '../../config/release.ts'
import { isAssumedRoot } from '../../datadir/access/server-user.ts'
import { accessOf } from '../../ensemble/access.ts'
import { environmentValue } from '../../net/observe/query.ts'
import { ZkopsError } from '../../support/errors.ts'
import { dataReader } from '../data/data-reader.ts'
import { defaultWaitMs, envOf } from '../roll/env.ts'
import { openCopy } from './copy.ts'
import type { MemberEnv } from './refusals.ts'
import type { MemberRequest, OpenedMember } from './rehearse.ts'

/** Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function observeForChange(
  request: MemberRequest,
): Promise<{ readonly copy: OpenedMember; readonly env: MemberEnv }> {
  const { id, live: found, accept, signal, progress } = request
  // The member is queried before its files are read, so that they must contain the zxid that it reports.
  const observer = withoutOutsiders(await observerOf(found, signal))
  const copy = await openCopy(request)
  const view = observer.first
  const member = [...view.members, ...knownServers(view)].find((server) => server.id === id)
  if (member === undefined) throw new ZkopsError('usage', `server ${id} is not a member of ${found.target.ensemble}`)
  const bytes = copy.location.remote.listing.files.reduce((sum, file) => sum + file.allocatedBytes, 0)
  const waitMs = request.waitMs ?? defaultWaitMs(view, found.target, bytes)
  const restartEnv = await envOf({
    found,
    observer,
    members: [member],
    waitMs,
    accept,
    exec: undefined,
    to: undefined,
    signal,
    progress,
  })
  const { dataDir, dataLogDir } = copy.host
  await restartEnv.actions.observe([{ ...actionMember(member), dataDir, dataLogDir }], signal)
  const { keeper, readData = dataReader(found, request) } = request
  const versions = await knownVersions(copy, member, restartEnv)
  return { copy, env: { ...restartEnv, member, keeper, readData, versions } }
}

/** If no server reports a version and the inventory has none, the jars on the member's host decide. */
async function knownVersions(
  { survey }: OpenedMember,
  member: RollMember,
  { observer, found: { target }, signal }: RestartEnv,
): Promise<readonly string[]> {
  const access = { ...(await accessOf(target)), signal }
  // A server without a quorum reports its version only in its environment.
  const reportedBy = async (server: RollMember): Promise<string | undefined> =>
    server.version ?? environmentValue('zookeeper.version', server, access)
  const peerVersions = () => Promise.all(observer.first.members.map(reportedBy))
  const versions = await assumedVersions(await reportedBy(member), target.zookeeper, peerVersions)
  const reportedVersions = versions.filter((version) => version !== undefined)
  return reportedVersions.length > 0 ? reportedVersions : (survey.installation?.versions ?? [])
}

/** On a new disk, no file shows the server's user. Unless a unit names it, that of a running peer is assumed. */
export async function withPeerUser(copy: OpenedMember, env: MemberEnv): Promise<OpenedMember> {
  const { user } = copy.survey
  const isUnknown = user === undefined || isAssumedRoot(user)
  const peer = env.observer.first.members.find(({ ready }) => ready)
  if (!isUnknown || peer === undefined || existsSync(copy.location.layout.snapshots)) return copy
  return { ...copy, survey: { ...copy.survey, user: (await surveyOf(peer, env))?.user } }
}
