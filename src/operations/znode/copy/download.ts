/* Copies a subtree to local files. The copy is written beside its target, read back, and only then gets its name. */
import { createHash, type Hash } from 'node:crypto'
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { OPEN, sameAcl } from '../../../change/znodes/acl.ts'
import type { Connection } from '../../../change/znodes/connection.ts'
import { dataToBase64 } from '../../../change/znodes/edits.ts'
import { tallyWarning } from '../../../change/znodes/findings.ts'
import { rebase } from '../../../change/znodes/model.ts'
import { createSpool, jsonItems, type Spool } from '../../../change/znodes/spool.ts'
import { record, type Tally, tally, tallyText } from '../../../change/znodes/tally.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { secretIn } from '../../../formats/payload/secrets.ts'
import { writeError } from '../../../io/replace-file.ts'
import {
  type Applied,
  type Change,
  LOSES_NOTHING,
  makePlan,
  type Refusal,
  refusal,
  refusedChange,
  reversibleStep,
  throwIfRefused,
  withNotes,
} from '../../../support/change.ts'
import { attempt, ZkopsError } from '../../../support/errors.ts'
import { plural } from '../../../support/plural.ts'
import type { Progress } from '../../../support/progress.ts'
import { call } from '../../../support/shell-words.ts'
import { parentPath } from '../../../support/znode-path.ts'
import { findingsOf } from '../../../znodes/live/reads.ts'
import { relativeFileOf, storedValue, storedZnodes, VALUE_FILE } from './layout.ts'
import { inside, type Location } from './locations.ts'
import { completeRecords, KIND } from './sources.ts'

export interface DownloadOptions {
  readonly source: Location
  readonly target: Location
  readonly showSecrets: boolean
  readonly rate: number | undefined
  readonly progress: Progress
}

/** A path below the copied root, and its value in Base64. */
type SpooledZnode = readonly [path: string, value: string | null]

/**
 * A subtree that was read into a spool. The tallies count the znodes that are left out (`ephemerals`), have an ACL
 * other than the open one (`restricted`), hold a secret (`secrets`), or cannot be a file name (`unsafe`).
 */
export interface Subtree extends Readonly<Record<'ephemerals' | 'restricted' | 'secrets' | 'unsafe', Tally<string>>> {
  readonly spool: Spool
  readonly znodes: number
  readonly bytes: number
  readonly sha256: string
  /** Whether the root is stored as a file. */
  readonly isFile: boolean
}

/** The files are written synchronously, which is several times faster. A signal is noticed after this many. */
const ZNODES_PER_TURN = 1024

export async function planDownload(connection: Connection, options: DownloadOptions): Promise<Change> {
  const { source, target } = options
  const subtree = await readSubtree(connection, options)
  const { znodes, bytes, sha256, isFile, ephemerals, restricted } = subtree
  // As with cp, a single file is put inside a target that is a directory.
  const goesInside = isFile && attempt(() => statSync(target.path).isDirectory())
  const file = resolve((goesInside ? inside(target, source) : target).path)

  const undo = call('rm', ...(isFile ? [] : ['-r']), file)
  const base = { ensemble: targetName(connection.target), path: source.path, chroot: connection.chroot, sha256 }
  const steps = [reversibleStep('write', file, `${plural(znodes, 'znode')}, ${bytes} B of data`)]
  const lostAclsNote = `Files do not keep the ACL of ${tallyText(restricted)}, so only this user may read the copy. "zkops znode export" keeps ACLs.`
  const plan = withNotes(
    makePlan({ kind: KIND, base, steps, loses: LOSES_NOTHING, undo }),
    restricted.count > 0 ? [lostAclsNote] : [],
  )

  const findings = [
    ...findingsOf(connection),
    ...tallyWarning('znode.ephemeral', ephemerals, `${tallyText(ephemerals, 'ephemeral znode')} will not be copied`),
  ]
  const refused = contentRefusal(subtree, options.showSecrets) ?? targetRefusal(file, isFile)
  if (refused !== undefined) return refusedChange(plan, refused, findings)

  async function apply(): Promise<Applied> {
    await install(subtree, file, connection.signal).finally(subtree.spool.close)
    const verified = [{ check: 'content', ok: true, detail: `${plural(znodes, 'znode')} read back from the files` }]
    return { stepsDone: 1, verified, journal: null, undo }
  }
  return { plan, refused: null, findings, apply }
}

export function contentRefusal(
  { unsafe, secrets }: Pick<Subtree, 'unsafe' | 'secrets'>,
  showSecrets: boolean,
): Refusal | undefined {
  if (unsafe.count > 0) {
    return refusal(
      'output',
      `the name of ${tallyText(unsafe)} is too long or invalid for a file. Use "zkops znode export"`,
    )
  }
  if (secrets.count === 0 || showSecrets) return undefined
  return refusal('secret', `the value of ${tallyText(secrets)} is a secret. Pass --show-secrets to write it to a file`)
}

/** No local data is replaced, so that deleting the copy undoes it. */
export function targetRefusal(file: string, isFile: boolean): Refusal | undefined {
  const stats = attempt(() => lstatSync(file))
  if (stats === undefined) return undefined
  // Replacing the working directory would leave the user's shell in a deleted one.
  const isReplaceable = !isFile && stats.isDirectory() && file !== process.cwd() && readdirSync(file).length === 0
  return isReplaceable
    ? undefined
    : refusal('target-exists', `${file} already exists. Remove it, or name another target`)
}

function addToHash(hash: Hash, path: string, value: Uint8Array | null): void {
  hash.update(`${path}\0${value?.length}\0`).update(value ?? '')
}

async function readSubtree(connection: Connection, { source, rate, progress }: DownloadOptions): Promise<Subtree> {
  const tallies = {
    ephemerals: tally<string>(),
    restricted: tally<string>(),
    secrets: tally<string>(),
    unsafe: tally<string>(),
  }
  const totals = { znodes: 0, bytes: 0, isFile: false }
  const spool = createSpool()
  const hash = createHash('sha256')

  progress.start(`znodes below ${source.path}`)
  try {
    for await (const { path, type, data = null, acl } of completeRecords(connection, source.path, rate)) {
      if (type === 'ephemeral') {
        record(tallies.ephemerals, path)
        continue
      }
      const relative = rebase(path, source.path, '/')
      if (relativeFileOf(relative) === undefined) record(tallies.unsafe, path)
      if (!sameAcl(acl!, OPEN)) record(tallies.restricted, path)
      if (secretIn(Buffer.from(connection.real(path)), data) !== undefined) record(tallies.secrets, path)

      const spooled: SpooledZnode = [relative, dataToBase64(data)]
      spool.append(`${JSON.stringify(spooled)},`)
      addToHash(hash, relative, data)
      // Only a single znode with a value becomes a file, so a second znode resets this.
      totals.isFile = totals.znodes === 0 && data !== null
      totals.bytes += data?.length ?? 0
      if (++totals.znodes % ZNODES_PER_TURN === 0) progress.update(totals.znodes)
    }
  } finally {
    progress.finish()
  }
  return { ...tallies, ...totals, spool, sha256: hash.digest('hex') }
}

async function install(subtree: Subtree, file: string, signal: AbortSignal): Promise<void> {
  let staging: string | undefined
  try {
    mkdirSync(dirname(file), { recursive: true })
    staging = mkdtempSync(join(dirname(file), '.zkops-new-'))
    const copy = join(staging, 'copy')
    await writeFiles(subtree, copy, signal)
    const hash = createHash('sha256')
    for (const znode of storedZnodes(copy)) addToHash(hash, znode.path, storedValue(znode))
    if (hash.digest('hex') !== subtree.sha256) {
      throw new ZkopsError('stopped.verify', `the files for ${file} differ from the znodes`, {
        hint: 'Nothing was kept. The file system may alter names: use another one, or "zkops znode export".',
      })
    }
    throwIfRefused(targetRefusal(file, subtree.isFile))
    renameSync(copy, file)
  } catch (error) {
    throw writeError(error, file, 'Nothing was kept. Check that the parent directory is writable and has free space.')
  } finally {
    if (staging !== undefined) rmSync(staging, { recursive: true, force: true })
  }
}

/** A leaf with a value becomes a file. Any other znode becomes a directory, with its value, if any, in VALUE_FILE. */
async function writeFiles({ spool, restricted, secrets }: Subtree, root: string, signal: AbortSignal): Promise<void> {
  const isPrivate = restricted.count + secrets.count > 0
  const directoryMode = isPrivate ? 0o700 : 0o777
  const fileMode = isPrivate ? 0o600 : 0o666
  const write = ([path, value]: SpooledZnode, hasChildren: boolean): void => {
    const file = join(root, relativeFileOf(path)!)
    if (hasChildren || value === null) mkdirSync(file, directoryMode)
    if (value === null) return
    writeFileSync(hasChildren ? join(file, VALUE_FILE) : file, value, {
      encoding: 'base64',
      flag: 'wx',
      mode: fileMode,
    })
  }

  // In tree order, the next znode shows whether a znode has children, so each is written one step late.
  let previous: SpooledZnode | undefined
  let count = 0
  for (const znode of jsonItems<SpooledZnode>(spool)) {
    if (previous !== undefined) write(previous, parentPath(znode[0]) === previous[0])
    previous = znode
    if (++count % ZNODES_PER_TURN === 0) await nextTurn(undefined, { signal })
  }
  write(previous!, false)
}
