/*
 * Drafts a recovery from the data of a surviving member: restores its tree, generates the new members' files, and
 * raises the epoch above any that a lost member can have had. The output directory is not written yet.
 */

import { bundleId } from '../../change/files/undo-bundle.ts'
import { hostFindings } from '../../config/joiner/host-findings.ts'
import type { Release } from '../../config/release.ts'
import { releaseFor } from '../../config/release.ts'
import { removalOf } from '../../datadir/directory-change.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { raisedEpoch } from '../../datadir/write/member-texts.ts'
import type { MemberLocation } from '../../input/member/open.ts'
import { openInput } from '../../input/open.ts'
import { type JudgedPlan, makePlan } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { ownFiles } from '../config/joiner/member-files.ts'
import { copiedTexts } from '../config/joiner/service-source.ts'
import { draftTree, type TreeDraft } from '../snapshot/build/draft.ts'
import { type GeneratedMember, generateMembers } from './generate.ts'
import type { WantedMembers } from './members.ts'
import { type OldMembers, oldMembers, plainSettings } from './old-members.ts'
import type { RecoverOptions } from './options.ts'
import { baseOf, lossOf, stepsOf } from './plan.ts'
import { remoteOf } from './remote-survivor.ts'
import type { Survivors } from './survivors.ts'

/** The new members, and the tree with which they start. */
export interface Recovery extends Pick<OldMembers, 'lost'> {
  readonly generated: readonly GeneratedMember[]
  /** The entries of the new server list. */
  readonly members: readonly string[]
  readonly tree: TreeDraft
  readonly release: Release
  /** The id of the undo bundle of install.sh. */
  readonly bundle: string
  /** The raised acceptedEpoch. */
  readonly accepted: bigint
}

interface RecoveryDraft extends JudgedPlan {
  readonly recovery: Recovery
  readonly oldEnsemble: OldMembers
}

/** `authoritative` is the directory of the survivor whose data is recovered. */
export async function draftRecovery(
  authoritative: DataLocation,
  survivors: Survivors,
  wanted: WantedMembers,
  options: RecoverOptions,
): Promise<RecoveryDraft> {
  const zookeeper = options.zookeeper ?? wanted.zookeeper ?? undefined
  const tree = await restoreTree(authoritative, { ...options, zookeeper })
  const oldEnsemble = await oldMembers(tree.content, wanted.base.ensemble, survivors, options.signal)
  const release = releaseFor(zookeeper ?? impliedRelease(tree))
  const bundle = bundleId('recover apply')
  const { generated, refused: configRefusal } = generateMembers(wanted, release, options, tree.required, bundle)
  const epoch = raisedEpoch(survivors.knownEpoch, options.epoch)

  const plan = makePlan({
    kind: 'recover apply',
    base: baseOf(survivors, tree, release, oldEnsemble),
    steps: stepsOf(generated, tree, epoch.accepted, survivors.knownEpoch, options.output),
    loses: lossOf(tree, survivors, oldEnsemble),
    undo: `The surviving directories are not changed; ${removalOf(options.output)}.`,
  })
  const findings = [
    ...wanted.findings,
    ...survivors.findings,
    ...tree.findings,
    ...oldEnsemble.findings(tree.content.zxid, generated),
    ...settingsFindings(wanted, generated, options),
  ]
  const refused = tree.refused ?? epoch.refused ?? configRefusal

  const members = membershipEntries(generated, wanted)
  const recovery = { generated, members, tree, release, bundle, accepted: epoch.accepted, lost: oldEnsemble.lost }
  return { plan, findings, refused, recovery, oldEnsemble }
}

async function restoreTree(location: DataLocation, options: RecoverOptions): Promise<TreeDraft> {
  const { snapshots, logs } = location
  const opened = remoteOf(location) === undefined ? undefined : (location as MemberLocation)
  const input = await openInput(
    { ...options, opened, location: snapshots, logDir: logs, config: undefined, mayLackLogs: true },
    'tree',
  )
  return draftTree({ ...options, ...input, zookeeper: options.zookeeper, until: {}, compression: 'none' })
}

/** /zookeeper/config was added in 3.5, so a tree without it is from 3.4. */
export function impliedRelease({ content }: TreeDraft): string | undefined {
  return content.tree.lookup('/zookeeper/config') ? undefined : '3.4'
}

function membershipEntries(generated: readonly GeneratedMember[], wanted: WantedMembers): readonly string[] {
  return [
    ...generated.map(({ own }) => `server.${own.id}=${own.value}`),
    ...wanted.groups.map(({ key, value }) => `${key}=${value}`),
  ]
}

/** Reports the copied settings that may not suit the new hosts. */
function settingsFindings(
  wanted: WantedMembers,
  generated: readonly GeneratedMember[],
  options: RecoverOptions,
): readonly Finding[] {
  const copied = copiedTexts({ source: wanted.source, zookeeperHome: options.zookeeperHome })
  const general = wanted.plain ? [plainSettings()] : ownFiles(wanted.base)
  const onNewHosts = generated.filter(({ survivor }) => survivor === undefined)
  return [...general, ...onNewHosts.flatMap(({ own }) => hostFindings(wanted.base, own.line, copied))]
}
