/* `backup restore --install`: puts the restored tree on the members of an ensemble. */

import { join } from 'node:path'
import { backupFinding } from '../../backup/findings.ts'
import type { Position } from '../../backup/format.ts'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { ENTER_STAGE, onEach, siteName, stageFiles } from '../../change/install/site.ts'
import { type Ensemble, peerAddress } from '../../config/ensemble.ts'
import { releaseOf } from '../../config/release.ts'
import { isEnsembleMember } from '../../config/topology.ts'
import { flagOf, type RequiredProperty } from '../../datadir/write/server-needs.ts'
import { serializedSize } from '../../datadir/write/tree-bytes.ts'
import { nextStartOf, propertiesOf } from '../../ensemble/preflight/next-start.ts'
import { epochOf } from '../../formats/zxid.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { containerOf } from '../../net/platform/container.ts'
import { maxOf } from '../../support/bigint.ts'
import { emptyPlan, type Loss, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { type InstallOptions, serverWork } from '../install/hosts.ts'
import { highestEpoch, holdsData, type MemberSite, openAllMembers } from '../install/members.ts'
import { type Replacement, replaceData } from '../install/replace-data.ts'
import { sampleOf } from '../install/served.ts'
import type { JobChange } from '../member/rehearse.ts'
import { membershipIn } from '../recover/old-members.ts'
import { type RestoreOptions, restoreParts, withRestoredTree } from './restore.ts'

/** Covers the small files and the undo bundle. */
const OVERHEAD_BYTES = 1 << 20

/** Plans the restore, and passes it to `use`. Throws `usage` and `input.*`. */
export async function withInstalledRestore<T>(
  options: Omit<RestoreOptions, 'output'>,
  install: InstallOptions,
  use: (change: JobChange) => Promise<T>,
): Promise<T> {
  const { target, findings } = await findTargetToChange(install.live)
  const members = await openAllMembers(serverWork(target, install), options.acceptLoss)
  const { sites, membership, refused } = members
  if (refused !== null) {
    return use(refusedChange(emptyPlan('backup restore', { ensemble: target.ensemble }), refused, findings))
  }

  const running = sites.flatMap(({ answer }) => releaseOf(answer?.version ?? '')?.name ?? [])[0]
  const zookeeper = options.zookeeper ?? running ?? target.zookeeper ?? undefined
  const temporary = await temporaryDirectory('zkops-restore-')
  const request = {
    ...options,
    zookeeper,
    output: join(temporary.directory, 'tree'),
    repository: { ...options.repository, ensemble: target.selector.ensemble },
  }
  return withRestoredTree(request, use, async (catalog, restored) => {
    const { fetched, draft } = restored
    const isQuorum = sites.length > 1 || !runsStandalone(sites[0]!)
    const { base, loses, files, notes, epoch, write } = restoreParts(
      catalog,
      restored,
      isQuorum ? highestEpoch(sites) : null,
      request,
    )
    const bytes = serializedSize(draft.content.tree)
    const work = serverWork(target, install, bytes)
    const stored = await membershipIn(draft.content, work.signal)
    const origin = originFindings(stored, membership)
    const answers = sites.flatMap(({ answer }) => answer ?? [])
    const replacement: Replacement = {
      kind: 'backup restore',
      key: [catalog.repository.id, fetched.timeline, base.zxid, options.sessions].join(' '),
      base: { ...base, ensemble: target.ensemble },
      tree: { acceptedEpoch: base.acceptedEpoch, sample: sampleOf(draft.content) },
      detail: draft.detail,
      loses: sites.some(holdsData) ? lossOnMembers(loses, base.zxid, answers, origin.length > 0) : loses,
      notes: [
        originNote(catalog.facts.positions, fetched.timeline, stored),
        ...notes,
        ...draft.required.map((property) => `every server needs ${flagOf(property)}: ${property.why}`),
      ],
      findings: [...findings, ...fetched.findings, ...draft.findings, ...origin],
      refused:
        draft.refused ??
        epoch?.refused ??
        sites.map((site) => restoreRefusal(site, bytes, draft.required)).find(Boolean) ??
        null,
      stagedBytes: bytes,
      async stage(leased) {
        await write(isQuorum ? (membership?.text.split('\n') ?? []) : [], [{ subdirectory: '', files: [] }])
        const snapshot = join(request.output, 'version-2', draft.name)
        await onEach(leased, (site) => {
          const myid =
            isQuorum && site.survey.dataDir?.myid === undefined
              ? [{ name: 'myid', bytes: Buffer.from(`${site.executor.id}\n`) }]
              : []
          return stageFiles(site, [...files, ...myid], snapshot, work.signal)
        })
      },
      put: () => [ENTER_STAGE, 'set_aside', 'put_tree link_or_copy'],
    }
    return replaceData(members, replacement, work)
  }).finally(temporary.remove)
}

/** Names the servers whose files were backed up, and the members that the restored tree lists. Pure. */
export function originNote(positions: readonly Position[], timeline: number, stored: Ensemble | null): string {
  const sources = positions
    .filter((position) => position.timeline === timeline)
    .map(({ id, source }) => (id === undefined ? source : `server ${id} (${source})`))
  const members = [...(stored?.servers.values() ?? [])].map(({ id, addresses }) => `${id}=${addresses[0]?.host}`)
  const from = [...new Set(sources)].sort().join(', ') || 'servers that the repository does not record'
  return `the backup was taken from ${from}${members.length === 0 ? '' : `; its members were ${members.join(', ')}`}`
}

/** A move to other hosts is legitimate, so a backup of other members is not refused. */
export function originFindings(stored: Ensemble | null, present: Ensemble | null): readonly Finding[] {
  if (stored === null || present === null) return []
  const storedAddresses = addressesOf(stored)
  const presentAddresses = addressesOf(present)
  if (storedAddresses.some((address) => presentAddresses.includes(address))) return []
  return [
    backupFinding('backup.other-members', 'warning', `the backup is of other members: ${storedAddresses.join(', ')}`),
  ]
}

function addressesOf({ servers }: Ensemble): string[] {
  return [...servers.values()].flatMap(({ addresses }) => addresses.map(peerAddress))
}

function runsStandalone({ executor, survey }: MemberSite): boolean {
  const next = nextStartOf(executor.id, survey)
  return typeof next === 'string' ? survey.files.acceptedEpoch?.status !== 'read' : !isEnsembleMember(next.config)
}

/** The members also have data that no backup has. Their zxids measure it only if they continue the backup's history. */
export function lossOnMembers(
  backedUp: Loss,
  zxid: bigint,
  answers: readonly MemberResponse[],
  isForeign: boolean,
): Loss {
  const served = answers.flatMap((answer) => answer.zxid ?? [])
  if (isForeign || served.every((servedZxid) => servedZxid < zxid)) {
    const znodes = Math.max(0, ...answers.map((answer) => answer.metrics.get('znode_count') ?? 0))
    const size = znodes === 0 ? '' : ` of ${plural(znodes, 'znode')}`
    return { ...backedUp, uncounted: `the members' whole tree${size}, which stays in the undo bundles` }
  }
  const lastZxid = [...served, backedUp.lastZxid ?? zxid].reduce(maxOf)
  const uncounted = 'later writes on the members; all stay in the undo bundles'
  if (lastZxid <= (backedUp.lastZxid ?? zxid)) return { ...backedUp, uncounted }
  const txns = epochOf(lastZxid) === epochOf(zxid) ? Number(lastZxid - zxid) : 0
  return { ...backedUp, txns, firstZxid: backedUp.firstZxid ?? zxid + 1n, lastZxid, uncounted }
}

/** Refuses a member that has no space for the tree, or whose settings would not load it. Pure. */
export function restoreRefusal(site: MemberSite, bytes: number, required: readonly RequiredProperty[]): Refusal | null {
  const { executor, survey } = site
  // A server writes a second snapshot when it starts.
  for (const [directory, neededBytes] of [
    [survey.dataDir, 2 * bytes + OVERHEAD_BYTES],
    [survey.dataLogDir, OVERHEAD_BYTES],
  ] as const) {
    const freeBytes = directory?.disk?.freeBytes ?? neededBytes
    const why = `${directory?.path} on ${siteName(site)} has no space for the restored tree. Enlarge the volume, or free space with zkops data purge`
    if (freeBytes < neededBytes) return refusal('disk', why, { neededBytes, freeBytes })
  }

  const next = nextStartOf(executor.id, survey)
  if (typeof next === 'string') {
    if (containerOf(executor) || survey.files.config?.status !== 'missing') return null
    return refusal('config', `${siteName(site)} has no configuration: ${next}`)
  }

  const properties = propertiesOf(next)
  const missing = required.find(
    ({ name, value }) => properties.get(name) !== value && !(Number(properties.get(name)) >= Number(value)),
  )
  if (missing === undefined || !survey.flagsComplete) return null
  return refusal('config', `${siteName(site)} must run with ${flagOf(missing)}: ${missing.why}`)
}
