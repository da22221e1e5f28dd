/* backup restore: builds the tree at a point in time, and writes it for a standalone server or for each member. */

import { join } from 'node:path'
import { Catalog } from '../../backup/catalog.ts'
import { backupFinding } from '../../backup/findings.ts'
import { encodeDocument } from '../../backup/format.ts'
import { lossAfter } from '../../backup/loss.ts'
import type { FetchContext } from '../../backup/materialize.ts'
import { behindReason } from '../../backup/point-findings.ts'
import { randomId, withRepository } from '../../backup/repository.ts'
import { MARKER_NAME, type RestoreMarker } from '../../backup/restore-marker.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { splitServerList } from '../../config/profiles/members.ts'
import { directoryChange, removalOf } from '../../datadir/directory-change.ts'
import { inheritedOwner } from '../../datadir/new-directory.ts'
import { obstacle } from '../../datadir/target-checks.ts'
import { epochTextFiles } from '../../datadir/write/member-texts.ts'
import { raisedEpoch } from '../../datadir/write/raised-epoch.ts'
import { type DataDirectory, plannedRestore, writeRestored } from '../../datadir/write/restored.ts'
import { flagOf, requirementNotes } from '../../datadir/write/server-needs.ts'
import { epochOf } from '../../formats/zxid.ts'
import { type Change, emptyPlan, makePlan, refusedChange, reversibleStep, withNotes } from '../../support/change.ts'
import { isKind, ZkopsError } from '../../support/errors.ts'
import { hex64 } from '../../support/hex.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import { warn } from '../../support/warn.ts'
import { releaseFor } from '../config/lint.ts'
import {
  CONF_DIR_NOTE,
  generateMembers,
  type MembersOptions,
  type WantedMembers,
  wantedMembers,
} from '../recover/members.ts'
import { launcherTexts } from '../snapshot/build/server-settings.ts'
import { type RestoredTree, restoredTree, withMembership } from './restored-tree.ts'

export interface RestoreOptions extends FetchContext, Omit<MembersOptions, 'inventory' | 'ensemble'> {
  readonly repository: RepositoryOptions
  readonly at: PointInTime
  readonly timeline: number | undefined
  readonly output: string
  readonly sessions: 'keep' | 'drop'
  readonly epoch: number | undefined
  readonly zookeeper: string | undefined
  readonly acceptLoss: boolean
}

const KIND = 'backup restore'

const SESSION_NOTES: Readonly<Record<RestoreOptions['sessions'], string>> = {
  keep: 'sessions open at that point keep their ephemeral znodes, and expire after their timeout unless their clients reconnect; sessions opened later get "session expired". Pass --sessions drop to expire all',
  drop: 'all sessions and ephemeral znodes are removed: clients that reconnect get "session expired"',
}

/** Plans the restore, and passes it to `use`. The fetched files are deleted afterwards. Throws `usage` and `input.*`. */
export async function withRestore<T>(options: RestoreOptions, use: (change: Change) => Promise<T>): Promise<T> {
  const members = {
    ...options,
    servers: options.servers.flatMap(splitServerList),
    inventory: undefined,
    ensemble: undefined,
  }
  const wanted = members.servers.length === 0 ? undefined : wantedMembers(members)
  return withRepository(await backupSettings(options.repository), options, async (repository) => {
    const refuse = (code: string, why: string): Promise<T> =>
      use(
        refusedChange(emptyPlan(KIND, { repository: repository.store.location }), { code, why, counterexample: null }),
      )
    const blocked = await obstacle(options.output)
    if (blocked !== undefined) return refuse(blocked.code, blocked.why)
    const catalog = await new Catalog(repository).refresh()
    const tree = await restoredTree(catalog, options).catch((error) =>
      isKind(error, 'refused') ? error : Promise.reject(error),
    )
    if (tree instanceof ZkopsError)
      return refuse(tree.code, [tree.message, tree.hint?.replace(/\.$/, '')].filter(Boolean).join('. '))
    return planRestore(catalog, tree, wanted, { ...options, ...members })
      .then(use)
      .finally(tree.fetched.remove)
  })
}

async function planRestore(
  catalog: Catalog,
  { fetched, draft }: RestoredTree,
  wanted: WantedMembers | undefined,
  options: RestoreOptions & MembersOptions,
): Promise<Change> {
  const { repository, timelines } = catalog
  const { output, sessions } = options
  const { zxid, tree } = draft.content
  const epochs = timelines.flatMap(({ id, minEpoch }) => [catalog.highestEpoch(id), minEpoch ?? 0])
  const highestEpoch = BigInt(Math.max(catalog.state(0).acceptedEpoch, Number(epochOf(zxid)), ...epochs))
  const epoch = wanted && raisedEpoch(highestEpoch, options.epoch)
  const release = releaseFor(options.zookeeper ?? (tree.lookup('/zookeeper/config') ? undefined : '3.4'))
  const { generated: generatedMembers, refused: rejected } =
    wanted === undefined ? { generated: [], refused: null } : generateMembers(wanted, release, options, draft.required)
  const launcher = wanted === undefined ? launcherTexts(draft.required) : []
  const serverEntries = generatedMembers.map(({ own }) => `server.${own.id}=${own.value}`)
  const step = (action: string, target: string, detail: string) => reversibleStep(action, join(output, target), detail)
  const subdirectories = wanted === undefined ? [''] : generatedMembers.map(({ own }) => String(own.id))
  const acceptedEpoch = epoch === undefined ? null : Number(epoch.accepted)
  const plan = makePlan({
    kind: KIND,
    base: {
      repository: repository.store.location,
      timeline: fetched.timeline,
      moment: fetched.text,
      zxid,
      timeMs: draft.source.timeMs,
      confirmedZxid: fetched.history.lastConfirmed(zxid),
      snapshot: fetched.base.snapshot?.key ?? null,
      objects: fetched.objects.length,
      sessions,
      acceptedEpoch,
      jvmFlags: draft.required.map(flagOf),
      proof: draft.proof,
    },
    steps: [
      ...subdirectories.map((subdirectory, i) =>
        step('write', join(subdirectory, 'version-2', draft.name), i === 0 ? draft.detail : 'identical copy'),
      ),
      ...(epoch === undefined
        ? []
        : [
            step(
              'raise epoch',
              '*/version-2/acceptedEpoch',
              `${epoch.accepted}: the highest epoch in the repository is ${highestEpoch}`,
            ),
          ]),
      ...launcher.map(({ name }) =>
        step('configure', name, `copy it next to zoo.cfg: ${draft.required.map(flagOf).join(' ')}`),
      ),
      ...generatedMembers.map(({ files }, i) =>
        step('configure', subdirectories[i]!, `${serverEntries[i]} (${files.map(({ name }) => name).join(', ')})`),
      ),
    ],
    loses: {
      ...draft.loses,
      ...lossAfter(fetched.history, zxid),
      ...(behindReason(fetched.findings) && { uncounted: 'transactions between the last backup and that time' }),
    },
    undo: `The backups are not changed; ${removalOf(output)}.`,
  })
  const findings = [
    ...fetched.findings,
    ...draft.findings,
    ...(wanted?.plain
      ? [
          backupFinding(
            'backup.default-settings',
            'warning',
            'no --from was passed, so the members get minimal settings',
          ),
        ]
      : []),
  ]
  const refused = draft.refused ?? epoch?.refused ?? rejected
  if (refused !== null) return refusedChange(plan, refused, findings)
  const notes = [
    `restore point: ${fetched.text} on timeline ${fetched.timeline}; last transaction included: ${draft.source.last}`,
    ...requirementNotes(draft.required),
    SESSION_NOTES[sessions],
    wanted === undefined
      ? `restart the clients: a standalone server at ${hex64(zxid)} rejects running clients that have seen a higher zxid. For an ensemble, pass --server`
      : 'restart the clients: running clients can reconnect in the new epoch, and are not notified of lost writes. Stop the original members first if the addresses are the same',
    wanted === undefined
      ? 'the stored membership (/zookeeper/config) is cleared'
      : 'the stored membership (/zookeeper/config) is replaced, so the new members contact only each other',
    `the files get mode 0600 and belong to uid ${inheritedOwner(output)?.uid ?? process.geteuid?.()}: if the server runs as another user, make it their owner. Later backups of this data start a new timeline`,
    ...(wanted === undefined ? [] : [CONF_DIR_NOTE]),
    ...generatedMembers.map(
      ({ own, dataDir, confDir }) =>
        `server ${own.id}: copy version-2, myid and ${MARKER_NAME} to ${dataDir}, and the configuration to ${confDir}. Move the old version-2 out of dataDir and dataLogDir first`,
    ),
  ]
  const marker: RestoreMarker = {
    id: randomId(),
    repository: repository.id,
    timeline: fetched.timeline,
    zxid,
    lastTimeline: timelines.length,
    acceptedEpoch,
  }
  const extraFiles = epoch === undefined ? launcher : epochTextFiles(zxid, epoch.accepted)
  const shared = [{ name: MARKER_NAME, bytes: encodeDocument(marker) }, ...extraFiles]
  const directories = subdirectories.map(
    (subdirectory, i): DataDirectory => ({
      subdirectory,
      files: [...shared, ...(generatedMembers[i]?.files ?? [])],
    }),
  )
  const planned = plannedRestore(draft.content, directories, options)
  return directoryChange(withNotes(plan, notes), findings, planned, async () => {
    const membership = wanted === undefined ? '' : [...serverEntries, 'version=0'].join('\n')
    const content = await withMembership(draft.content, membership, fetched.directory)
    if (acceptedEpoch !== null) await reserveEpoch(catalog, acceptedEpoch)
    return [
      draft.check,
      ...(await writeRestored({ content, name: draft.name }, directories, {
        ...options,
        juteMaxbuffer: fetched.juteMaxbuffer,
      })),
    ]
  })
}

/** Makes the next restore choose a higher epoch, even if this ensemble is never backed up. */
async function reserveEpoch(catalog: Catalog, acceptedEpoch: number): Promise<void> {
  try {
    await catalog.commit('restore', { states: [{ timeline: 0, acceptedEpoch, floorZxid: 0n, closed: false }] })
  } catch (error) {
    if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
    warn(
      `epoch ${acceptedEpoch} was not recorded in the repository (${error.message}). Pass a higher --epoch to the next restore.`,
    )
  }
}
