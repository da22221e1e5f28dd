/* Plans "znode set". */

import { accessOf } from '../../change/znodes/access.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { findDenial } from '../../change/znodes/denial.ts'
import { isFound, type LiveZnode } from '../../change/znodes/model.ts'
import { readZnode } from '../../change/znodes/read.ts'
import { record } from '../../change/znodes/tally.ts'
import { dataHash } from '../../change/znodes/undo-file.ts'
import { secretIn } from '../../formats/payload/secrets.ts'
import { type Refusal, withNotes } from '../../support/change.ts'
import { noZnode } from '../../znodes/live/znode.ts'
import { refuseSecret } from '../../znodes/value.ts'
import { type ChangeOptions, openPlanContext, otherVersionRefusal, systemRefusal } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'
import { valueDiff } from './change/value-diff.ts'
import { editValue } from './change/value-input.ts'
import { planCreate } from './create.ts'

export interface SetOptions extends ChangeOptions {
  readonly path: string
  /** The new value. Null writes null data, and undefined opens the editor. */
  readonly data: Uint8Array | null | undefined
  /** The source of the value, or `-` for standard input. */
  readonly file: string | undefined
  readonly ifVersion: number | undefined
  readonly showSecrets: boolean
  /** A missing znode is created, with its parents. */
  readonly create?: boolean
}

export async function planSet(connection: Connection, options: SetOptions): Promise<PreparedZnodes> {
  const { change, details } = await planWrite(connection, options)
  // In a loop of a script, standard input may be the rest of the loop's input.
  const notes = options.file === '-' ? ['The value was read from standard input.'] : []
  return { change: { ...change, plan: withNotes(change.plan, notes) }, details }
}

async function planWrite(connection: Connection, options: SetOptions): Promise<PreparedZnodes> {
  const { path, ifVersion, showSecrets } = options
  const realPath = connection.real(path)
  // The write is conditional on the version read here, however long the editor stays open.
  const live = await readZnode(connection, path)
  if (live.state === 'missing') return planMissing(connection, options)

  const versionRefusal = otherVersionRefusal(live, ifVersion)
  const pathRefusal = systemRefusal(connection, path) ?? (await editDenial(connection, options))
  const isRefused = pathRefusal !== undefined || versionRefusal !== undefined
  // The editor is not opened for a change that is going to be refused.
  const data = isRefused ? options.data : await obtainNewValue(live, realPath, options)

  const planning = await openPlanContext(connection, { kind: 'znode set', path, key: dataHash(data ?? null) }, options)
  if (pathRefusal !== undefined) return prepare(planning, { refused: pathRefusal })
  // `live.data` is undefined if the value is unreadable, whereas null is a readable value.
  if (!isFound(live) || live.data === undefined) {
    record(planning.planner.observed.unreadable, path)
    return prepare(planning)
  }
  // An interrupted run that wrote the value has raised the version itself, so the version check does not apply then.
  const isAlreadyWritten = planning.resumed !== undefined && dataHash(live.data) === dataHash(data ?? null)
  if (versionRefusal && !isAlreadyWritten) {
    return prepare(planning, { refused: (await findDenial(planning, 'write', path)) ?? versionRefusal })
  }

  await planning.planner.update(live, { data })
  if (planning.edits.phases.set.count === 0) return prepare(planning)
  return prepare(planning, {
    detail: `, replacing version ${live.stat.version}`,
    // A write is planned, so `data` is defined.
    diff: valueDiff(realPath, live.data, data!, showSecrets),
  })
}

/** Without a value, the permission is checked before the editor opens. */
async function editDenial(
  connection: Connection,
  { path, data, digestAlgorithm }: SetOptions,
): Promise<Refusal | undefined> {
  if (data !== undefined) return undefined
  return findDenial({ connection, access: await accessOf(connection, digestAlgorithm) }, 'write', path)
}

function planMissing(connection: Connection, options: SetOptions): Promise<PreparedZnodes> {
  // --create excludes --edit and --if-version.
  const mayCreate = options.data !== undefined && options.ifVersion === undefined
  if (!options.create) throw noZnode(options.path, mayCreate ? 'Pass --create to create it.' : undefined)
  const createDefaults = { acl: undefined, container: false, ttlMs: undefined }
  return planCreate(connection, { ...options, ...createDefaults, data: options.data ?? null, parents: true })
}

/** Opens the editor if no value was passed. Undefined if the value to edit is unreadable. */
async function obtainNewValue(
  live: LiveZnode,
  realPath: string,
  { path, data, showSecrets }: SetOptions,
): Promise<SetOptions['data']> {
  if (data !== undefined || live.data === undefined) return data
  if (!showSecrets) {
    refuseSecret({ path, bytes: live.data, decoded: undefined, secret: secretIn(Buffer.from(realPath), live.data) })
  }
  return editValue(path, live.data)
}
