/*
 * Turns the desired and live states of znodes, given in tree order, into edits. Memory use depends on the depth.
 *
 * All changes to znodes plan here. A resumed change and an undo both plan from the current state, so neither has to
 * know how far an interrupted run got. The changes use the shared runner with their own journal directory and no lock
 * znode, so they neither block a roll nor need permission outside their subtree.
 */

import { PERM } from '../../formats/txnlog/perms.ts'
import { parentPath } from '../../support/znode-path.ts'
import type { Access } from './access.ts'
import { isMasked, OPEN, sameAcl, withoutMasked } from './acl.ts'
import { type BranchOptions, createBranch, type DesiredState, type Frame, noteSequence } from './branch.ts'
import { NO_PARENT } from './conditions.ts'
import { type Connection, withChroot } from './connection.ts'
import { defaultAcl, isProtected } from './default-acl.ts'
import type { EditList } from './edit-list.ts'
import { expectedStateOf, expectedStateOfNew } from './edits.ts'
import { type Acl, type Content, type FoundZnode, isFound, type LiveZnode, type NewContent, sameData } from './model.ts'
import { Observations } from './observations.ts'
import { readStats } from './read.ts'
import { NO_SEQUENCE, sequenceOf } from './sequence.ts'
import { record } from './tally.ts'
import { type VersionRequirement, versionRequirement } from './version-requirement.ts'
import { VersionPlan } from './versions.ts'

export interface PlannerOptions extends BranchOptions {
  /** Supplies the content with which a missing parent is created. If undefined, a missing parent is a conflict. */
  readonly parents?: ((path: string) => Promise<NewContent>) | undefined
  /** The ACL that the user has named. A missing parent gets it if that of its ancestor cannot be copied. */
  readonly namedAcl?: readonly Acl[] | undefined
}

export interface Planner {
  readonly observed: Observations
  /** Complete after `finish`. */
  readonly versions: VersionPlan
  create(path: string, content: NewContent): Promise<void>
  /** Updates the specified fields that differ. `live` must include its value if `data` is specified. */
  update(live: FoundZnode, wanted: DesiredState): Promise<void>
  /** Deletes the znode if all its children are deleted too. */
  remove(live: FoundZnode): Promise<void>
  /** Leaves the value and ACL as they are. A missing znode was deleted after its parent was listed. */
  keep(live: LiveZnode, wanted?: DesiredState): Promise<void>
  /** Notes an ephemeral znode that is not recreated. */
  skipEphemeral(path: string): Promise<void>
  finish(): Promise<void>
}

export const emptyParent = async (): Promise<NewContent> => ({
  data: new Uint8Array(),
  acl: undefined,
  type: 'persistent',
})

export function createPlanner(
  connection: Connection,
  access: Access,
  edits: EditList,
  options: PlannerOptions,
): Planner {
  const { parents: parentContentOf, namedAcl } = options
  const observed = new Observations()
  const branch = createBranch(connection, access, edits, observed, options)
  const versions = new VersionPlan()
  const { push, leave, emitCreate, emitSet } = branch
  /** The znode below which the current subtree is created. */
  let existingAncestor: LiveZnode | undefined

  /** Returns the parent's frame, reading the parent if the caller has not passed it. Undefined for the chroot. */
  async function parentOf(path: string, purpose: 'create' | 'visit'): Promise<Frame | undefined> {
    const permissionCheck = leave(path)
    if (permissionCheck !== undefined) await permissionCheck
    if (path === '/') return purpose === 'create' ? checkAboveChroot() : undefined
    const parent = parentPath(path)
    if (branch.top()?.path === parent) return branch.top()
    const [live] = await readStats(connection, [parent])
    const createsParent = live!.state === 'missing' && purpose === 'create' && parentContentOf !== undefined
    if (!createsParent) return push(live!)
    await planner.create(parent, await parentContentOf(parent))
    record(observed.parents, parent)
    return branch.top()
  }

  /** Moves to an existing znode. An interrupted run may have restored it without advancing the counter of its parent. */
  async function moveToExisting(path: string, wanted: DesiredState | undefined): Promise<void> {
    // Only the saved state of a znode has a counter. A value that the user supplies has none.
    const isRestored = wanted?.counter !== undefined
    if (!isRestored || sequenceOf(path) === NO_SEQUENCE) return leave(path)
    const parent = await parentOf(path, 'visit')
    if (parent !== undefined) noteSequence(parent, path, 'restored')
  }

  async function checkAboveChroot(): Promise<undefined> {
    const chrootParent = parentPath(connection.real('/'))
    const [live] = await readStats(withChroot(connection, null), [chrootParent])
    if (live!.state === 'missing') observed.missingAboveChroot = chrootParent
    else existingAncestor = live
  }

  /** Returns whether the ACL of `aclFrame` allows the action, and records a denial. */
  async function checkPermission(
    action: Parameters<Access['allows']>[0],
    path: string,
    aclFrame: Frame,
  ): Promise<boolean> {
    // A znode that does not exist yet has no ACL to check.
    if (aclFrame.live.state === 'missing') return true
    const reason = await access.denial(action, path, aclFrame)
    if (reason !== undefined) record(observed.denied, { path, reason })
    return reason === undefined
  }

  /** A version is restored only for a znode that existed before, and not for a new value that the user supplies. */
  function versionRequirementOf(
    path: string,
    { data, counter, version }: DesiredState,
  ): VersionRequirement | undefined {
    const isSavedState = counter !== undefined || version !== undefined
    if (data === undefined || !isSavedState) return undefined
    versions.observe(path, data)
    return versionRequirement(connection.real(path), data)
  }

  /** Plans the value and the data version of an existing znode. */
  async function restoreVersion(
    frame: Frame,
    live: FoundZnode,
    wanted: DesiredState,
    requirement: VersionRequirement,
  ): Promise<void> {
    const { data = null, version: saved } = wanted
    const needsWrite = !sameData(data, live.data) || (saved ?? 0) > live.stat.version
    if (needsWrite && !(await checkPermission('write', live.path, frame))) return
    versions.add(live.path, { use: requirement, seen: expectedStateOf(live), current: live.data ?? null, data, saved })
  }

  function noteNewChild(parent: Frame, path: string, content: NewContent): void {
    if (parent.live.state !== 'missing') existingAncestor = parent.live
    emitCreate(parent, 'parent')
    parent.created++
    noteSequence(parent, path, content.counter === undefined ? 'new' : 'restored')
  }

  function defaultAclOf(path: string): readonly Acl[] {
    if (existingAncestor === undefined || !isProtected(existingAncestor.acl)) return OPEN
    const acl = defaultAcl(existingAncestor)
    if (acl !== undefined) record(observed.inherited, path)
    else if (namedAcl === undefined) observed.hiddenAcl ??= { path, ancestor: existingAncestor.path }
    // The last choice is never written, because the plan is refused.
    return acl ?? namedAcl ?? [access.ownEntry]
  }

  /** Keeps the create in its frame until it is known whether children follow. An unsupported type becomes persistent. */
  function deferCreate(frame: Frame, content: Content, supported: boolean): void {
    const { path } = frame
    if (!supported) record(observed.unsupported, path)
    if (isMasked(content.acl)) record(observed.masked, path)
    const supportedContent = supported ? content : { ...content, type: 'persistent' as const, ttlMs: undefined }
    frame.pending = { ...supportedContent, acl: withoutMasked(content.acl) }
    frame.exists = true
    observed.newAccess.add(path, access.expand(frame.pending.acl), existingAncestor)

    const requirement = versionRequirementOf(path, content)
    if (requirement === undefined) return
    const { data, acl, version: saved } = content
    frame.isRewritten = saved !== 0
    versions.add(path, { use: requirement, seen: expectedStateOfNew(acl), current: data, data, saved })
  }

  /** An ACL that leaves the caller all permissions is set before the other writes, and any other ACL after them. */
  function planAcl(frame: Frame, live: FoundZnode, acl: readonly Acl[]): void {
    const { path } = live
    if (isMasked(acl)) record(observed.masked, path)
    const unmaskedAcl = withoutMasked(acl)
    observed.accessChanges.add(path, live.acl, access.expand(unmaskedAcl))
    const edit = { op: 'setacl', path, acl: unmaskedAcl, seen: expectedStateOf(live) } as const
    if (access.grants(unmaskedAcl, PERM.all)) {
      edits.add('grant', edit)
      frame.acl = unmaskedAcl
    } else {
      frame.restrict = edit
    }
  }

  const planner: Planner = {
    observed,
    versions,
    async create(path, content) {
      const parent = await parentOf(path, 'create')
      const frame = push({ path, state: 'missing' }, content)
      if (parent?.exists === false) {
        const reason = isFound(parent.live) ? 'the parent is ephemeral' : NO_PARENT
        return record(observed.conflicts, { path, reason })
      }
      if (parent !== undefined) {
        if (!(await checkPermission('create', path, parent))) return
        noteNewChild(parent, path, content)
      }
      const withAcl = { ...content, acl: content.acl ?? defaultAclOf(path) }
      const supported = content.type === 'persistent' || (await access.supports(path, withAcl))
      deferCreate(frame, withAcl, supported)
    },
    async update(live, wanted) {
      const { path } = live
      const { data, acl } = wanted
      await moveToExisting(path, wanted)
      const frame = push(live, wanted)
      const changesAcl = acl !== undefined && !sameAcl(access.expand(acl), live.acl)
      if (changesAcl && (await checkPermission('admin', path, frame))) {
        planAcl(frame, live, acl)
      }
      const requirement = versionRequirementOf(path, wanted)
      if (requirement !== undefined) {
        await restoreVersion(frame, live, wanted, requirement)
      } else if (data !== undefined && !sameData(data, live.data) && (await checkPermission('write', path, frame))) {
        emitSet(path, data, expectedStateOf(live))
      }
    },
    async remove(live) {
      const parent = await parentOf(live.path, 'visit')
      const frame = push(live)
      frame.remove = parent === undefined || (await checkPermission('delete', live.path, parent))
    },
    async keep(live, wanted) {
      await moveToExisting(live.path, wanted)
      const parent = branch.top()
      if (live.state === 'missing' && parent?.path === parentPath(live.path)) parent.children--
      const frame = push(live, wanted)
      // An interrupted run, or an earlier release, may have restored the value without its version.
      if (wanted === undefined || !isFound(live) || !sameData(wanted.data, live.data)) return
      const requirement = versionRequirementOf(live.path, wanted)
      if (requirement !== undefined) await restoreVersion(frame, live, wanted, requirement)
    },
    async skipEphemeral(path) {
      await leave(path)
      branch.noteName(path)
      record(observed.skippedEphemerals, path)
    },
    async finish() {
      await leave(null)
      for (const edit of versions.takeEdits()) edits.add('set', edit)
    },
  }
  return planner
}
