/* Collects the evidence that a started member has loaded the installed files, and serves their tree. */

import { listInstalled, type Placement } from '../../change/install/files.ts'
import { queryServer, type ServerWork } from '../../change/install/servers.ts'
import type { Site } from '../../change/install/site.ts'
import type { RestartEnv } from '../../change/restart/commands.ts'
import { withMemberSession } from '../../change/restart/sessions.ts'
import type { RollMember } from '../../change/restart/view.ts'
import { listChange } from '../../ensemble/preflight/server-lists.ts'
import { type Comparison, unknown } from '../../ensemble/restart/compare.ts'
import type { Launch } from '../../ensemble/restart/launch.ts'
import { counterOf } from '../../formats/zxid.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { directoryConflicts } from '../../hosts/survey/places.ts'
import { surveyHost } from '../../hosts/survey/survey.ts'
import { type Membership, membershipOf } from '../../net/observe/membership.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { nullUnlessFatal, rethrowIfFatal } from '../../support/errors.ts'
import { checkOf } from '../member/verify.ts'
import { judgeLoaded, type LoadEvidence } from './loaded.ts'
import { compareServed, readSample, type TreeSample } from './served.ts'

/** What the servers were given. */
export interface InstalledTree {
  /** The first leader must choose a higher epoch. Null for a standalone server. */
  readonly acceptedEpoch: number | null
  readonly sample?: TreeSample
  /** The entries of a new server list. */
  readonly members?: readonly string[]
}

export type Launches = Readonly<Record<number, Launch | undefined>>

export interface Installation extends Placement {
  readonly tree: InstalledTree
  /** How the members ran before, by their present ids. Journals of earlier releases have none. */
  readonly launches?: Launches | undefined
}

function failureAsUnknown(error: Error): Comparison {
  rethrowIfFatal(error)
  return unknown(error.message)
}

export async function proveMember(
  site: Site,
  member: RollMember,
  installation: Installation,
  env: RestartEnv,
  work: ServerWork,
): Promise<readonly Check[]> {
  const { tree } = installation
  const { sample, members } = tree
  const isStandalone = member.state === 'standalone'
  // The session is opened even without a sample: it is a transaction, so the server begins the log that is checked below.
  const served = await withMemberSession(member, env, async (session) => {
    if (sample?.stats === undefined) return undefined
    return compareServed(sample, isStandalone ? null : tree.acceptedEpoch, await readSample(session, sample))
  }).catch(failureAsUnknown)

  const evidence = await processEvidence(site, member, work)
  const installed = { zxid: sample ? BigInt(sample.zxid) : undefined, acceptedEpoch: tree.acceptedEpoch }
  const loaded = await listInstalled(site, installation, work.signal)
    .then((files) => judgeLoaded(installed, { ...evidence, files }))
    .catch(failureAsUnknown)

  const list = members && !isStandalone ? compareLists(members, await servedList(member, env)) : undefined
  return [
    treeCheck(member.name, installed.zxid, loaded, sample ? served : undefined),
    ...checkOf(`${member.name} serves the new membership`, list),
  ]
}

async function processEvidence(site: Site, member: RollMember, work: ServerWork): Promise<Omit<LoadEvidence, 'files'>> {
  const servedZxid = (await queryServer(site, work)).answer?.zxid ?? null
  const earlierZxid = member.answer?.zxid ?? null
  // A zxid with the counter 0 marks the start of an epoch. It is not a transaction, and is never logged.
  const hasAdvanced =
    servedZxid !== null && earlierZxid !== null && counterOf(servedZxid) > 0n && servedZxid > earlierZxid
  const survey = await surveyStarted(site, work)
  const seesProcessAndConfig = survey?.process !== undefined && survey.files.config?.status === 'read'
  const conflicts = survey === undefined ? [] : directoryConflicts(site, { survey, isEdited: true })
  return {
    isStandalone: member.state === 'standalone',
    servedZxid,
    // An observer may be configured to keep no log.
    hasLogged: hasAdvanced && member.role === 'participant',
    // An empty list would claim that there is no conflict, which is known only if both were seen.
    conflicts: seesProcessAndConfig || conflicts.length > 0 ? conflicts : undefined,
  }
}

async function surveyStarted(
  { executor, dataDir, dataLogDir }: Site,
  { signal }: ServerWork,
): Promise<Survey | undefined> {
  const port = executor.ports.client ?? executor.ports.secure
  return (await surveyHost(executor, { signal, dataDir, dataLogDir, port })).survey
}

/** A sample can refute the claim, but only the files prove it. Pure. */
export function treeCheck(
  name: string,
  zxid: bigint | undefined,
  loaded: Comparison,
  served: Comparison | undefined,
): Check {
  const check = `${name} has the installed tree`
  if (loaded.answer === 'no') return { check, ok: false, detail: loaded.why }
  if (served?.answer === 'no') return { check, ok: false, detail: served.why }
  if (loaded.answer === 'unknown') return { check, ok: null, detail: loaded.why }
  const detail = zxid === undefined ? 'it has loaded the earlier files' : `it has loaded the snapshot of ${hex64(zxid)}`
  if (served === undefined) return { check, ok: true, detail }
  const sampleText =
    served.answer === 'yes' ? 'a sample of its znodes agrees' : `its znodes were not compared: ${served.why}`
  return { check, ok: true, detail: `${detail}; ${sampleText}`, isNotable: served.answer !== 'yes' }
}

/** Clients and later commands read /zookeeper/config, which may differ from the list that the server votes with. */
async function servedList(member: RollMember, env: RestartEnv): Promise<Membership | null> {
  const value = await withMemberSession(member, env, (session) => session.get('/zookeeper/config')).catch(
    nullUnlessFatal,
  )
  return membershipOf(value?.toString().split('\n') ?? [], 'config-znode') ?? member.answer?.membership ?? null
}

/** Pure. */
export function compareLists(entries: readonly string[], served: Membership | null): Comparison {
  if (served === null) return unknown('it does not report its server list')
  const change = listChange(membershipOf(entries, 'file')!, served, 'certain')
  return change === undefined ? { answer: 'yes' } : { answer: 'no', why: `the plan has ${change}` }
}
