/* backup restore: builds the tree at a point in time, and writes it for a standalone server or for each member. */

import { join } from 'node:path'
import { Catalog } from '../../backup/catalog.ts'
import { backupFinding } from '../../backup/findings.ts'
import { withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { bundleId } from '../../change/files/undo-bundle.ts'
import { splitServerList } from '../../config/profiles/members.ts'
import { directoryChange, removalOf } from '../../datadir/directory-change.ts'
import { inheritedOwner } from '../../datadir/new-directory.ts'
import { obstacle } from '../../datadir/target-checks.ts'
import { type DataDirectory, plannedRestore } from '../../datadir/write/restored.ts'
import { requirementNotes } from '../../datadir/write/server-needs.ts'
import { type Change, emptyPlan, makePlan, refusedChange, reversibleStep, withNotes } from '../../support/change.ts'
import { isKind, ZkopsError } from '../../support/errors.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import type { TaskContext } from '../../support/progress.ts'
import { releaseFor } from '../config/lint.ts'
import { generateMembers, type MembersOptions, type WantedMembers, wantedMembers } from '../recover/members.ts'
import { deploySteps } from '../recover/next-steps.ts'
import type { RecoverOptions } from '../recover/recover.ts'
import { launcherTexts } from '../snapshot/build/server-settings.ts'
import { restoreParts } from './restore-parts.ts'
import { type RestoredTree, restoredTree } from './restored-tree.ts'

export interface RestoreOptions
  extends TaskContext,
    Omit<MembersOptions, 'inventory' | 'ensemble'>,
    Pick<RecoverOptions, 'output' | 'sessions' | 'epoch' | 'zookeeper' | 'acceptLoss'> {
  readonly repository: RepositoryOptions
  readonly at: PointInTime
  readonly timeline: number | undefined
}

const KIND = 'backup restore'
/** New members have accepted no epoch yet. A standalone server has no epoch at all. */
const NEW_MEMBER_EPOCH = 0

/** Plans the restore, and passes it to `use`. The fetched files are deleted afterwards. Throws `usage` and `input.*`. */
export async function withRestore<T>(options: RestoreOptions, use: (change: Change) => Promise<T>): Promise<T> {
  const servers = options.servers.flatMap(splitServerList)
  const newMembers = servers.length === 0 ? undefined : wantedMembers({ ...options, servers })
  return withRestoredTree(options, use, (catalog, tree) => planRestore(catalog, tree, newMembers, options))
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
    const outputObstacle = await obstacle(options.output)
    if (outputObstacle !== undefined) return refuse(outputObstacle.code, outputObstacle.why)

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

/**
 * Without `newMembers`, the output is the data directory of a standalone server. Otherwise it has one subdirectory for
 * each member, named after its id, with the same snapshot, a raised epoch and the member's configuration.
 */
async function planRestore(
  catalog: Catalog,
  restored: RestoredTree,
  newMembers: WantedMembers | undefined,
  options: RestoreOptions,
): Promise<Change> {
  const { fetched, draft } = restored
  const { output } = options
  const isStandalone = newMembers === undefined
  const knownEpoch = isStandalone ? null : NEW_MEMBER_EPOCH
  const { base, loses, epoch, highestEpoch, ...parts } = restoreParts(catalog, restored, knownEpoch, options)
  // Servers have maintained /zookeeper/config since 3.5.
  const releaseOfData = draft.content.tree.lookup('/zookeeper/config') ? undefined : '3.4'
  const release = releaseFor(options.zookeeper ?? newMembers?.zookeeper ?? releaseOfData)
  const generation = isStandalone
    ? undefined
    : generateMembers(newMembers, release, options, draft.required, bundleId(KIND))
  const generated = generation?.generated ?? []
  const launcherFiles = isStandalone ? launcherTexts(draft.required) : []
  // `serverEntries` and `subdirectories` are in the order of `generated`.
  const serverEntries = generated.map(({ own: server }) => `server.${server.id}=${server.value}`)

  const step = (action: string, target: string, detail: string) => reversibleStep(action, join(output, target), detail)
  const subdirectories = isStandalone ? [''] : generated.map(({ own: server }) => String(server.id))
  const epochDetail = `${epoch?.accepted}: the highest epoch in the repository is ${highestEpoch}`
  const steps = [
    ...subdirectories.map((subdirectory, i) =>
      step('write', join(subdirectory, 'version-2', draft.name), i === 0 ? draft.detail : 'identical copy'),
    ),
    ...(epoch === undefined ? [] : [step('raise epoch', '*/version-2/acceptedEpoch', epochDetail)]),
    ...launcherFiles.map(({ name }) => step('configure', name, `copy it next to zoo.cfg: ${base.jvmFlags.join(' ')}`)),
    ...generated.map(({ installer: { files } }, i) =>
      step('configure', subdirectories[i]!, `${serverEntries[i]} (${files.map(({ name }) => name).join(', ')})`),
    ),
  ]
  const plan = makePlan({ kind: KIND, base, steps, loses, undo: `The backups are not changed; ${removalOf(output)}.` })

  const defaultsWarning = 'no --from was passed, so the members get minimal settings'
  const findings = [
    ...fetched.findings,
    ...draft.findings,
    ...(newMembers?.plain ? [backupFinding('backup.default-settings', 'warning', defaultsWarning)] : []),
  ]
  const refused = draft.refused ?? epoch?.refused ?? generation?.refused ?? null
  if (refused !== null) return refusedChange(plan, refused, findings)

  const notes = [
    ...parts.notes,
    ...requirementNotes(draft.required),
    'later backups of this data start a new timeline. To restore onto the servers of an inventory, pass --ensemble and --install',
    ...deploymentNotes(isStandalone ? undefined : generated, output),
  ]
  const directories = subdirectories.map(
    (subdirectory, i): DataDirectory => ({
      subdirectory,
      files: [...parts.files, ...(generated[i]?.installer.files ?? launcherFiles)],
    }),
  )
  const plannedFiles = plannedRestore(draft.content, directories, options)
  return directoryChange(withNotes(plan, notes), findings, plannedFiles, () => parts.write(serverEntries, directories))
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
