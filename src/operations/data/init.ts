/*
 * data init: creates the directories of a new member.
 *
 *     <dataDir>/myid
 *     <dataDir>/version-2/
 *     <dataLogDir>/version-2/
 *     <dataLogDir>/initialize     first member only: with db.autocreate=false, it lets a server vote without data
 *
 * The server looks for the marker in the log directory (FileTxnSnapLog), not next to myid. A member that joins or
 * rejoins must not have it, because it would vote without data. myid is written last, so that no server starts on a
 * partly initialized directory.
 *
 * When run as root, new files get the owner of the parent directories, so that a server running as that user can write
 * to them. If root owns those too, the service user is unknown and a warning is reported.
 */

import { existsSync, statSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { changeLockFor } from '../../change/files/change-lock.ts'
import { nearestExisting } from '../../config/files/devices.ts'
import { loadMember } from '../../config/files/load.ts'
import { foreignError, whyForeign } from '../../datadir/installation/passed-files.ts'
import { outputRefusal } from '../../datadir/output-refusal.ts'
import { namedConfig, noDirectoryError } from '../../datadir/resolve/arguments.ts'
import type { LayoutOptions } from '../../datadir/resolve/layout.ts'
import { runningServer } from '../../datadir/running-server.ts'
import { refuseRepository } from '../../input/directories.ts'
import { putFile, syncDirectory } from '../../io/replace-file.ts'
import {
  type Applied,
  type Change,
  LOSES_NOTHING,
  makePlan,
  type Refusal,
  refusal,
  refusedChange,
  refusedPreview,
} from '../../support/change.ts'
import { ignoreMissing, systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import type { Owner } from '../../support/owner/control.ts'
import { makeDirectories, setAttributes } from '../../support/owner/fs.ts'
import { quoted } from '../../support/shell-words.ts'

const BOOTSTRAP_MARKER = 'initialize'

export interface InitOptions extends LayoutOptions {
  readonly myid: number
  readonly role: 'first' | 'joiner'
}

interface Step {
  readonly action: 'make' | 'write'
  readonly target: string
  readonly detail: string
  /** Null for a directory. */
  readonly content: string | null
}

/** Throws `usage`, `input.*`. */
export async function planInit(options: InitOptions): Promise<Change> {
  const { config, myid, role } = options
  const configuredPaths = config === undefined ? undefined : namedConfig(config)
  const dataDir = options.directory ?? configuredPaths?.dataDir
  if (dataDir === undefined) throw noDirectoryError()
  const logDir = options.logDir ?? configuredPaths?.dataLogDir ?? dataDir
  const roots = [...new Set([dataDir, logDir])]
  for (const root of roots) {
    refuseRepository(root)
    const isFromConfig = root !== options.directory && root !== options.logDir
    const objection = isFromConfig ? whyForeign(configuredPaths!.file, root, options.directory) : undefined
    if (objection !== undefined) throw foreignError(configuredPaths!.file, objection)
  }

  const runLocked = await changeLockFor(dataDir)
  const owner = ownerFor(roots)
  const steps = await initSteps(dataDir, logDir, owner, options)
  const plan = makePlan({
    kind: 'data init',
    base: { dataDir, dataLogDir: logDir, myid, role, config: config ?? null },
    steps: steps.map(({ action, target, detail }) => ({ action, target, detail, reversible: true })),
    loses: LOSES_NOTHING,
    undo: undoOf(steps),
  })

  const refused = (await inUseRefusal(dataDir, logDir, role)) ?? unlistedIdRefusal(config, myid)
  if (refused !== undefined) return refusedChange(plan, refused)
  const writeRefusal = outputRefusal(steps.map(({ target: path, content }) => ({ path, bytes: content?.length ?? 0 })))
  if (writeRefusal !== null) return refusedPreview(plan, writeRefusal)
  const findings = owner.uid === 0 ? [rootOwnedFinding(roots)] : []
  return { plan, refused: null, findings, apply: () => runLocked(() => apply(steps, dataDir, logDir, owner, options)) }
}

async function initSteps(
  dataDir: string,
  logDir: string,
  owner: Owner,
  { myid, role }: InitOptions,
): Promise<readonly Step[]> {
  const directories = new Set([dataDir, logDir].flatMap((root) => missingDirectories(join(root, 'version-2'))))
  const steps = [...directories].map((target): Step => {
    return { action: 'make', target, detail: `directory owned by user ${owner.uid}`, content: null }
  })
  if (role === 'first' && !(await entriesOf(logDir))?.includes(BOOTSTRAP_MARKER)) {
    const detail = 'bootstrap marker: lets the member vote once without data'
    steps.push({ action: 'write', target: join(logDir, BOOTSTRAP_MARKER), detail, content: '' })
  }
  steps.push({ action: 'write', target: join(dataDir, 'myid'), detail: String(myid), content: `${myid}\n` })
  return steps
}

/** The first parent directory that root does not own identifies the service user. */
function ownerFor(roots: readonly string[]): Owner {
  const parents = roots.map((root) => statSync(nearestExisting(resolve(root))))
  const uid = process.getuid?.() ?? 0
  // Only root can change a file's owner.
  if (uid !== 0) return { uid, gid: parents[0]!.gid }
  const parent = parents.find((directory) => directory.uid !== 0) ?? parents[0]!
  return { uid: parent.uid, gid: parent.gid }
}

function rootOwnedFinding(roots: readonly string[]): Finding {
  const message =
    'the directory is owned by root, like its parents: a server that runs as another user cannot write to it'
  const remedy = `Unless the server runs as root, change the owner to the service user before starting it: chown -R zookeeper: ${roots.map(quoted).join(' ')}`
  return makeFinding('data.root-owned', 'warning', message, { file: roots[0]!, remedy })
}

/** Lists the missing directories on the path, outermost first. */
function missingDirectories(dirPath: string): readonly string[] {
  return existsSync(dirPath) ? [] : [...missingDirectories(dirname(dirPath)), dirPath]
}

async function inUseRefusal(dataDir: string, logDir: string, role: InitOptions['role']): Promise<Refusal | undefined> {
  for (const root of new Set([dataDir, logDir])) {
    const entries = (await entriesOf(root)) ?? []
    if (entries.includes('myid')) {
      return refusal('exists', `${join(root, 'myid')} exists: the directory is already initialized`)
    }
    const files = (await entriesOf(join(root, 'version-2'))) ?? []
    if (files.length > 0) return refusal('exists', `${join(root, 'version-2')} is not empty: it contains ${files[0]}`)
    if (role === 'joiner' && entries.includes(BOOTSTRAP_MARKER)) {
      return refusal('exists', `${join(root, BOOTSTRAP_MARKER)} exists: a joiner would vote without data`)
    }
    const server = entries.length === 0 ? undefined : await runningServer(root)
    if (server !== undefined) return refusal('running-server', `a running server is using ${root}: ${server.why}`)
  }
  return undefined
}

/** Refuses an id that the configuration does not list. A configuration without members accepts any id. */
function unlistedIdRefusal(config: string | undefined, myid: number): Refusal | undefined {
  const servers = config === undefined ? undefined : loadMember(config).member.ensemble.servers
  if (servers === undefined || servers.size === 0 || servers.has(BigInt(myid))) return undefined
  const ids = [...servers.keys()].join(', ')
  const why = `${config} lists the members ${ids}: a server refuses to start ("My id ${myid} not in the peer list")`
  return { code: 'refused.not-listed', why, counterexample: { myid, members: [...servers.keys()].map(Number) } }
}

function undoOf(steps: readonly Step[]): string {
  const files = steps.filter(({ content }) => content !== null).map(({ target }) => quoted(target))
  const directories = steps.filter(({ content }) => content === null).map(({ target }) => quoted(target))
  const removeFiles = `rm ${files.join(' ')}`
  return directories.length === 0 ? removeFiles : `${removeFiles} && rmdir ${directories.reverse().join(' ')}`
}

async function apply(
  steps: readonly Step[],
  dataDir: string,
  logDir: string,
  owner: Owner,
  options: InitOptions,
): Promise<Applied> {
  // The directories may have changed between the plan and the lock.
  const lateRefusal = await inUseRefusal(dataDir, logDir, options.role)
  if (lateRefusal !== undefined) throw new ZkopsError('refused.exists', lateRefusal.why)
  for (const [stepsDone, { target, content }] of steps.entries()) {
    try {
      if (content === null) {
        await makeDirectories(target)
        await setAttributes(target, owner)
        await syncDirectory(dirname(resolve(target)))
      } else {
        await putFile(target, Buffer.from(content), { mode: 0o644, owner })
      }
    } catch (error) {
      // putFile wraps the system error, and mkdir does not.
      const code = systemErrorCode(error instanceof ZkopsError ? error.cause : error)
      if (code === undefined) throw error
      throw new ZkopsError('stopped.output', `cannot create ${target}: ${code}; ${stepsDone} steps were completed`, {
        file: target,
        cause: error,
        hint: 'Fix the cause and run the command again to resume.',
      })
    }
  }

  const myidText = await readFile(join(dataDir, 'myid'), 'utf8')
  const hasMarker = (await entriesOf(logDir))?.includes(BOOTSTRAP_MARKER) ?? false
  const verified = [
    { check: 'myid', ok: myidText === `${options.myid}\n`, detail: myidText.trim() },
    {
      check: 'marker',
      ok: hasMarker === (options.role === 'first'),
      detail: hasMarker ? 'may vote without data' : 'none',
    },
  ]
  return { stepsDone: steps.length, verified, journal: null, undo: undoOf(steps) }
}

/** Returns undefined if the directory is missing. Throws `input.*` if it is unreadable or not a directory. */
function entriesOf(dirPath: string): Promise<readonly string[] | undefined> {
  return readdir(dirPath).catch(ignoreMissing(dirPath))
}
