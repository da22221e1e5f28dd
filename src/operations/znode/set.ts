import type { Connection } from '../../change/znodes/connection.ts'
import { isFound, record } from '../../change/znodes/model.ts'
import { readZnode } from '../../change/znodes/read.ts'
import { dataHash } from '../../change/znodes/undo-file.ts'
import { secretIn } from '../../formats/payload/secrets.ts'
import { warn } from '../../support/warn.ts'
import { noZnode } from '../../znodes/live/znode.ts'
import { refuseSecret } from '../../znodes/value.ts'
import { type ChangeOptions, openPlanContext, otherVersionRefusal, systemRefusal } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'
import { valueDiff } from './change/value-diff.ts'
import { editValue } from './change/value-input.ts'
import { planCreate } from './create.ts'

export interface SetOptions extends ChangeOptions {
  readonly path: string
  /** Undefined opens the editor. */
  readonly data: Uint8Array | null | undefined
  /** The value comes from a file or standard input, which a failed command leaves empty. */
  readonly isFromFile: boolean
  readonly ifVersion: number | undefined
  readonly showSecrets: boolean
  /** A missing znode is created, with its parents. */
  readonly create?: boolean
}

export async function planSet(connection: Connection, options: SetOptions): Promise<PreparedZnodes> {
  const { path, ifVersion, showSecrets } = options
  const real = connection.real(path)
  // The write is conditional on the version read here, however long the editor stays open.
  const live = await readZnode(connection, path)
  if (live.state === 'missing' && options.create) {
    const persistent = { acl: undefined, container: false, ttlMs: undefined }
    return planCreate(connection, { ...options, ...persistent, data: options.data ?? null, parents: true })
  }
  if (live.state === 'missing') throw noZnode(path)
  const version = live.stat?.version
  const outdated = otherVersionRefusal(live, ifVersion)
  const system = systemRefusal(connection, path)
  let data = options.data
  if (data === undefined && live.data !== undefined && system === undefined && !outdated) {
    if (!showSecrets) {
      refuseSecret({ path, bytes: live.data, decoded: undefined, secret: secretIn(Buffer.from(real), live.data) })
    }
    data = await editValue(path, live.data)
  }
  const planning = await openPlanContext(connection, { kind: 'znode set', path, key: dataHash(data ?? null) }, options)
  if (system !== undefined) return prepare(planning, { refused: system })
  if (!isFound(live) || live.data === undefined) {
    record(planning.planner.observed.unreadable, path)
    return prepare(planning)
  }
  const applied = planning.resumed !== undefined && dataHash(live.data) === dataHash(data ?? null)
  if (outdated && !applied) {
    return prepare(planning, { refused: outdated })
  }
  await planning.planner.update(live, { data })
  if (planning.edits.phases.set.count === 0) return prepare(planning)
  if (options.isFromFile && data?.length === 0 && live.stat.dataLength > 0) {
    warn(`the input is empty, so this erases the value of ${path}. To revert the write, use "zkops znode undo".`)
  }
  return prepare(planning, {
    detail: `, replacing version ${version}`,
    diff: valueDiff(real, live.data, data!, showSecrets),
  })
}
