/*
 * Creates a sequential or ephemeral znode with one request. A journal could not resume either: the server chooses the name
 * of the first, and the second ends with its session. Nothing is overwritten, so deleting the znode undoes the change.
 */
import { accessOf } from '../../change/znodes/access.ts'
import { NewAccess } from '../../change/znodes/access-notes.ts'
import { OPEN } from '../../change/znodes/acl.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { defaultAcl, hiddenAclRefusal, isProtected } from '../../change/znodes/default-acl.ts'
import { findDenial } from '../../change/znodes/denial.ts'
import { type LiveZnode, sameData } from '../../change/znodes/model.ts'
import { readStats, readZnode } from '../../change/znodes/read.ts'
import { requestBytes } from '../../change/znodes/request-size.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import type { CreateMode } from '../../net/client/types.ts'
import {
  type Applied,
  LOSES_NOTHING,
  makePlan,
  type Refusal,
  refusal,
  refusedChange,
  reversibleStep,
  withNotes,
} from '../../support/change.ts'
import { quoted } from '../../support/shell-words.ts'
import { parentPath } from '../../support/znode-path.ts'
import { inheritedNote } from './change/caveats.ts'
import { systemRefusal } from './change/plan-context.ts'
import { NO_ZNODE_CHANGES, type PreparedZnodes } from './change/prepare.ts'
import { keepAcceptedTarget, targetRefusal } from './change/target-refusal.ts'
import type { CreateOptions } from './create.ts'

export interface DirectOptions
  extends Pick<CreateOptions, 'path' | 'data' | 'acl' | 'ttlMs' | 'packetBytes' | 'accept'> {
  /** `path` is then the prefix of the name, and may end with a slash. */
  readonly sequential: boolean
  readonly ephemeral: boolean
  readonly onCreated: (path: string) => void
}

const LIFETIME = 'The znode ends with this session: when the command exits, or else "zkops shell".'

export async function planDirectCreate(connection: Connection, options: DirectOptions): Promise<PreparedZnodes> {
  const { path, data, ttlMs, sequential, ephemeral } = options
  const { target, chroot, real, findings } = connection
  const bytes = data?.length ?? 0
  const name = sequential ? `${path}NNNNNNNNNN` : path
  const [parent, existing] = await readStats(connection, [parentPath(name), name])
  const inherits = options.acl === undefined && parent!.state !== 'missing' && isProtected(parent!.acl)
  const knownAcl = inherits ? defaultAcl(parent!) : (options.acl ?? OPEN)
  // A plan without a known ACL is refused.
  const acl = knownAcl ?? []
  const access = await accessOf(connection)
  const newAccess = new NewAccess()
  if (parent!.state !== 'missing') newAccess.add(name, access.expand(acl), parent)
  const steps = [reversibleStep('create', name, `1 ${modeOf(options)} znode, ${bytes} B of data`)]
  const base = { ensemble: targetName(target), path, chroot }
  const undo = 'Delete the znode; the command is printed afterwards.'
  const plan = withNotes(makePlan({ kind: 'znode create', base, steps, loses: LOSES_NOTHING, undo }), [
    ...(ephemeral ? [LIFETIME] : []),
    ...(inherits && knownAcl ? [inheritedNote(name)] : []),
    ...newAccess.notes('exceeding'),
  ])
  const excessBytes = requestBytes(real(path), bytes, acl, ttlMs !== undefined) - options.packetBytes
  const refused =
    (await targetRefusal(connection, options.accept)) ??
    systemRefusal(connection, name) ??
    (await findDenial({ connection, access }, 'create', name)) ??
    directRefusal(parent!, existing!, excessBytes) ??
    (knownAcl === undefined ? hiddenAclRefusal(name, parent!.path) : undefined)
  if (refused !== undefined) return { change: refusedChange(plan, refused, findings), details: () => NO_ZNODE_CHANGES }

  let createdPath = name
  async function apply(): Promise<Applied> {
    await keepAcceptedTarget(connection, options.accept)
    const requestedPath = (chroot ?? '') + path
    const createOptions = ttlMs === undefined ? { acl } : { acl, ttlMs }
    const result = await connection.session().create(requestedPath, data, modeOf(options), createOptions)
    createdPath = result.slice(chroot?.length ?? 0)
    options.onCreated(createdPath)
    const live = await readZnode(connection, createdPath)
    const check = live.unreadable
      ? { check: 'content', ok: null, detail: `${createdPath} may not be read` }
      : { check: 'content', ok: sameData(live.data, data), detail: `${createdPath} was read back` }
    return {
      stepsDone: 1,
      verified: [check],
      journal: null,
      undo: `zkops znode rm ${quoted(createdPath)}`,
    }
  }
  return {
    change: { plan, refused: null, findings, apply },
    details: () => ({
      ...NO_ZNODE_CHANGES,
      counts: { ...NO_ZNODE_CHANGES.counts, create: 1 },
      changes: [{ op: 'create', path: createdPath, bytes }],
    }),
  }
}

export function directRefusal(parent: LiveZnode, existing: LiveZnode, excessBytes: number): Refusal | undefined {
  if (parent.state === 'missing') {
    return refusal('conflict', `the parent ${parent.path} does not exist. Create it first`)
  }
  if (existing.state !== 'missing') return refusal('conflict', `${existing.path} already exists`)
  if (excessBytes <= 0) return undefined
  return refusal(
    'value-too-large',
    `the request is ${excessBytes} bytes too long. If the servers have a higher jute.maxbuffer, pass --jute-maxbuffer`,
  )
}

function modeOf({ sequential, ephemeral }: DirectOptions): CreateMode {
  if (!ephemeral) return 'sequential'
  return sequential ? 'ephemeral-sequential' : 'ephemeral'
}
