/* backup restore: builds the tree at a point in time, and writes it for a standalone server or for each member. */

import { join } from 'node:path'
import { Catalog } from '../../backup/catalog.ts'
import { backupFinding } from '../../backup/findings.ts'
import { lossAfter } from '../../backup/loss.ts'
import { behindReason } from '../../backup/point-findings.ts'
import { withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { bundleId } from '../../change/files/undo-bundle.ts'
import { splitServerList } from '../../config/profiles/members.ts'
import { directoryChange, removalOf } from '../../datadir/directory-change.ts'
import { inheritedOwner } from '../../datadir/new-directory.ts'
import { obstacle } from '../../datadir/target-checks.ts'
import { epochTextFiles, raisedEpoch } from '../../datadir/write/member-texts.ts'
import { type DataDirectory, plannedRestore, writeRestored } from '../../datadir/write/restored.ts'
import { flagOf, requirementNotes } from '../../datadir/write/server-needs.ts'
import { withMembership } from '../../datadir/write/stored-membership.ts'
import { epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import {
  type Change,
  type Check,
  emptyPlan,
  makePlan,
  refusedChange,
  reversibleStep,
  withNotes,
} from '../../support/change.ts'
import { isKind, ZkopsError } from '../../support/errors.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import type { TaskContext } from '../../support/progress.ts'
import { warn } from '../../support/warn.ts'
import { releaseFor } from '../config/lint.ts'
import { generateMembers, type MembersOptions, type WantedMembers, wantedMembers } from '../recover/members.ts'
import { deploySteps } from '../recover/next-steps.ts'
import type { RecoverOptions } from '../recover/recover.ts'
import { launcherTexts } from '../snapshot/build/server-settings.ts'
import { markerFile, type RestoredTree, restoredTree } from './restored-tree.ts'

export interface RestoreOptions
  extends TaskContext,
    Omit<MembersOptions, 'inventory' | 'ensemble'>,
    Pick<RecoverOptions, 'output' | 'sessions' | 'epoch' | 'zookeeper' | 'acceptLoss'> {
  readonly repository: RepositoryOptions
  readonly at: PointInTime
  readonly timeline: number | undefined
}

const KIND = 'backup restore'

const SESSION_NOTES: Readonly<Record<RestoreOptions['sessions'], string>> = {
  keep: 'sessions open at that point keep their ephemeral znodes, and expire after their timeout unless their clients reconnect; sessions opened later get "session expired". Pass --sessions drop to expire all',
  drop: 'all sessions and ephemeral znodes are removed: clients that reconnect get "session expired"',
}

/** Plans the restore, and passes it to `use`. The fetched files are deleted afterwards. Throws `usage` and `input.*`. */
export async function withRestore<T>(options: RestoreOptions, use: (change: Change) => Promise<T>): Promise<T> {
  const servers = options.servers.flatMap(splitServerList)
  const wanted = servers.length === 0 ? undefined : wantedMembers({ ...options, servers })
  return withRestoredTree(options, use, (catalog, tree) => planRestore(catalog, tree, wanted, options))
}

/** Passes the result of `plan` to `use`, or a refusal if the repository cannot give the tree. */
export async function withRestoredTree<T>(
  options: RestoreOptions,
  use: (change: Change) => Promise<T>,
  plan: (catalog: Catalog, tree: RestoredTree) => Promise<Change>,
): Promise<T> {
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
    if (tree instanceof ZkopsError) {
      return refuse(tree.code, [tree.message, tree.hint?.replace(/\.$/, '')].filter(Boolean).join('. '))
    }
    return plan(catalog, tree).then(use).finally(tree.fetched.remove)
  })
}

/** What every restore plans and writes. `knownEpoch` is the highest on the members, or null for a standalone server. */
export function restoreParts(
  catalog: Catalog,
  { fetched, draft }: RestoredTree,
  knownEpoch: number | null,
  options: RestoreOptions,
) {
  const { repository, timelines } = catalog
  const { timeline, history, juteMaxbuffer } = fetched
  const { sessions } = options
  const { zxid } = draft.content
  const epochs = timelines.flatMap(({ id, minEpoch }) => [catalog.highestEpoch(id), minEpoch ?? 0])
  const highestEpoch = BigInt(
    Math.max(catalog.state(0).acceptedEpoch, Number(epochOf(zxid)), knownEpoch ?? 0, ...epochs),
  )
  const epoch = knownEpoch === null ? undefined : raisedEpoch(highestEpoch, options.epoch)
  const acceptedEpoch = epoch === undefined ? null : Number(epoch.accepted)
  const epochFiles = epoch === undefined ? [] : epochTextFiles(zxid, epoch.accepted)
  return {
    highestEpoch,
    epoch,
    base: {
      repository: repository.store.location,
      timeline,
      moment: fetched.text,
      zxid,
      timeMs: draft.source.timeMs,
      confirmedZxid: history.lastConfirmed(zxid),
      snapshot: fetched.base.snapshot?.key ?? null,
      objects: fetched.objects.length,
      sessions,
      acceptedEpoch,
      jvmFlags: draft.required.map(flagOf),
      proof: draft.proof,
    },
    loses: {
      ...draft.loses,
      ...lossAfter(history, zxid),
      ...(behindReason(fetched.findings) && { uncounted: 'transactions between the last backup and that time' }),
    },
    files: [
      markerFile(catalog, timeline, zxid, acceptedEpoch),
      ...epochFiles.map(({ name, text }) => ({ name, bytes: Buffer.from(text) })),
    ],
    notes: [
      `restore point: ${fetched.text} on timeline ${timeline}; last transaction included: ${draft.source.last}`,
      SESSION_NOTES[sessions],
      epoch === undefined
        ? `restart the clients: a standalone server at ${hex64(zxid)} rejects running clients that have seen a higher zxid`
        : 'restart the clients: running clients can reconnect in the new epoch, and are not notified of lost writes',
    ],
    /** `entries` become the stored membership. */
    async write(entries: readonly string[], directories: readonly DataDirectory[]): Promise<readonly Check[]> {
      const content = await withMembership(draft.content, entries, fetched.directory)
      if (acceptedEpoch !== null) await reserveEpoch(catalog, acceptedEpoch)
      return [
        draft.check,
        ...(await writeRestored({ content, name: draft.name }, directories, { ...options, juteMaxbuffer })),
      ]
    },
  }
}

async function planRestore(
  catalog: Catalog,
  restored: RestoredTree,
  wanted: WantedMembers | undefined,
  options: RestoreOptions,
): Promise<Change> {
  const { fetched, draft } = restored
  const { output } = options
  const { base, loses, epoch, highestEpoch, ...parts } = restoreParts(catalog, restored, wanted ? 0 : null, options)
  const release = releaseFor(
    options.zookeeper ?? wanted?.zookeeper ?? (draft.content.tree.lookup('/zookeeper/config') ? undefined : '3.4'),
  )
  const { generated = [], refused: rejected = null } =
    (wanted && generateMembers(wanted, release, options, draft.required, bundleId(KIND))) ?? {}
  const launcher = wanted === undefined ? launcherTexts(draft.required) : []
  const serverEntries = generated.map(({ own }) => `server.${own.id}=${own.value}`)
  const step = (action: string, target: string, detail: string) => reversibleStep(action, join(output, target), detail)
  const subdirectories = wanted === undefined ? [''] : generated.map(({ own }) => String(own.id))
  const raised = `${epoch?.accepted}: the highest epoch in the repository is ${highestEpoch}`
  const steps = [
    ...subdirectories.map((subdirectory, i) =>
      step('write', join(subdirectory, 'version-2', draft.name), i === 0 ? draft.detail : 'identical copy'),
    ),
    ...(epoch === undefined ? [] : [step('raise epoch', '*/version-2/acceptedEpoch', raised)]),
    ...launcher.map(({ name }) => step('configure', name, `copy it next to zoo.cfg: ${base.jvmFlags.join(' ')}`)),
    ...generated.map(({ installer: { files } }, i) =>
      step('configure', subdirectories[i]!, `${serverEntries[i]} (${files.map(({ name }) => name).join(', ')})`),
    ),
  ]
  const plan = makePlan({ kind: KIND, base, steps, loses, undo: `The backups are not changed; ${removalOf(output)}.` })
  const minimal = 'no --from was passed, so the members get minimal settings'
  const findings = [
    ...fetched.findings,
    ...draft.findings,
    ...(wanted?.plain ? [backupFinding('backup.default-settings', 'warning', minimal)] : []),
  ]
  const refused = draft.refused ?? epoch?.refused ?? rejected
  if (refused !== null) return refusedChange(plan, refused, findings)

  const notes = [
    ...parts.notes,
    ...requirementNotes(draft.required),
    'later backups of this data start a new timeline. To restore onto the servers of an inventory, pass --ensemble and --install',
    ...deploymentNotes(wanted && generated, output),
  ]
  const directories = subdirectories.map(
    (subdirectory, i): DataDirectory => ({
      subdirectory,
      files: [...parts.files, ...(generated[i]?.installer.files ?? launcher)],
    }),
  )
  const planned = plannedRestore(draft.content, directories, options)
  return directoryChange(withNotes(plan, notes), findings, planned, () => parts.write(serverEntries, directories))
}

/** `generated` is undefined for a standalone server. */
function deploymentNotes(generated: Parameters<typeof deploySteps>[0] | undefined, output: string): string[] {
  if (generated === undefined) {
    return [
      'the stored membership (/zookeeper/config) is cleared. For an ensemble, pass --server',
      `the files get mode 0600 and belong to uid ${inheritedOwner(output)?.uid ?? process.geteuid?.()}: if the server runs as another user, make it their owner`,
    ]
  }
  return [
    'the stored membership (/zookeeper/config) is replaced, so the new members contact only each other',
    ...deploySteps(generated, output),
  ]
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
