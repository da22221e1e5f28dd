/* Stages files on a server's host, and runs the functions of templates/exec/put.sh and swap.sh there. */

import { createHash, randomBytes } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { basename } from 'node:path'
import { Readable } from 'node:stream'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { nameList } from '../../ensemble/network/model.ts'
import type { Executor } from '../../net/remote/command.ts'
import type { Section } from '../../net/remote/frame.ts'
import { packagedScript } from '../../net/remote/script.ts'
import { call } from '../../support/shell-words.ts'
import { bundleId } from '../files/undo-bundle.ts'
import { type DataHost, runOnHost } from '../member/host.ts'
import { TRANSFER_TIMEOUT_MS } from '../member/put.ts'

/** A server, and its data directories on its host. */
export interface Site extends DataHost {
  readonly executor: InventoryServer & Executor
}

export interface SiteFile {
  readonly name: string
  readonly bytes: Uint8Array
}

/** Servers ignore this directory. It is on the disk of dataDir, and is removed when a lease begins or ends. */
export const STAGE = '"$undo/.0.partial-install"'
/** The server's user owns the parent directory, so root checks whose files it is about to run. */
export const ENTER_STAGE = `cd ${STAGE}; [ -O . ]`

export const siteName = ({ executor: { id, host } }: Pick<Site, 'executor'>): string => `server ${id} (${host})`

export function sitesName(sites: readonly Pick<Site, 'executor'>[]): string {
  const ids = sites.map(({ executor }) => String(executor.id))
  const hosts = new Set(sites.map(({ executor }) => executor.host))
  return `${nameList(ids)} (${[...hosts].join(', ')})`
}

/** Unlike `Promise.all`, lets the work on all hosts end before it throws. */
export async function onEach<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> {
  const results = items.map((item) => work(item))
  await Promise.allSettled(results)
  return Promise.all(results)
}

/** Install scripts do not run together, because those on one host create the same user. */
export async function inTurn<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  for (const item of items) await work(item)
}

/** Throws as `runOnHost`. */
export function runSwap(
  site: Site,
  bundle: string,
  lines: readonly string[],
  signal: AbortSignal,
): Promise<readonly Section[]> {
  const preamble = [`bundle=${call(bundle)}`, packagedScript('swap'), ...(site.lease === undefined ? [] : ['renew'])]
  return runOnHost(site, { lines: [...preamble, ...lines] }, signal)
}

/** Whether a shell condition holds on every host. It may use `$kept`, the directory of the bundle. */
export async function holdsOnAll(
  sites: readonly Site[],
  bundle: string,
  condition: string,
  signal: AbortSignal,
): Promise<boolean> {
  const results = await onEach(sites, (site) =>
    runSwap(site, bundle, [`if ${condition}; then section yes; fi`], signal),
  )
  return results.every((sections) => sections.some(({ kind }) => kind === 'yes'))
}

/**
 * Sends the files as one stream on standard input, and verifies them. The local `snapshot` comes first, so that the host
 * gets it by truncating the stream. Only a salted checksum appears in the command, because the files may hold passwords.
 */
export async function stageFiles(
  site: Site,
  files: readonly SiteFile[],
  snapshot: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const salt = randomBytes(16)
  const trailer = Buffer.concat([...files.map(({ bytes }) => bytes), salt])
  async function* pieces(): AsyncGenerator<Buffer> {
    if (snapshot !== undefined) yield* createReadStream(snapshot, { highWaterMark: 1 << 20 })
    yield trailer
  }
  const hash = createHash('sha256')
  for await (const piece of pieces()) hash.update(piece)

  const snapshotBytes = snapshot === undefined ? 0 : statSync(snapshot).size
  const lines = site.lease === undefined ? [] : ['renew']
  lines.push(
    `(umask 022; mkdir -p "$data"); rm -rf ${STAGE}; mkdir -p ${STAGE}/version-2; ${ENTER_STAGE}`,
    `trap '[ $? = 0 ] || rm -rf ./.stream ./*' EXIT`,
    `head -c ${snapshotBytes + trailer.length} >.stream`,
    call('verify', '.stream', hash.digest('hex')),
    ...extractLines(files, trailer.length),
  )
  if (snapshot !== undefined) {
    const truncateToSnapshot = `dd if=/dev/null of=.stream bs=1 seek=${snapshotBytes} 2>/dev/null`
    lines.push(truncateToSnapshot, call('mv', '.stream', `version-2/${basename(snapshot)}`), 'flush ./* version-2/*')
  }
  await runOnHost(site, { lines, input: () => Readable.from(pieces()), timeoutMs: TRANSFER_TIMEOUT_MS }, signal)
}

/** The commands that cut the files out of the last `trailerBytes` of the stream. */
function extractLines(files: readonly SiteFile[], trailerBytes: number): string[] {
  const lines: string[] = []
  let bytesFromEnd = trailerBytes
  for (const { name, bytes } of files) {
    lines.push(`tail -c ${bytesFromEnd} .stream | head -c ${bytes.length} >${call(name)}`)
    bytesFromEnd -= bytes.length
  }
  return lines
}

function enableLines(unit: string): readonly string[] {
  const failure = call('fail', 1, `${unit} would not start at boot, although "systemctl enable" reported no error`)
  return [
    // An earlier attempt may have reached the unit's limit of starts.
    `${call('systemctl', 'reset-failed', unit)} 2>/dev/null || :`,
    call('systemctl', 'enable', unit),
    `${call('systemctl', 'is-enabled', '--quiet', unit)} || ${failure}`,
  ]
}

/** Runs the staged install.sh, unless an earlier run has completed it. Without `unit`, systemd is left alone. */
export async function runInstaller(
  site: Site,
  unit: string | null,
  { before = ':', after = ':' },
  signal: AbortSignal,
): Promise<void> {
  const lines = [
    `[ -d ${STAGE} ] || exit 0; ${ENTER_STAGE}`,
    before,
    ...(unit === null ? ['sh ./install.sh --no-unit'] : ['sh ./install.sh', ...enableLines(unit)]),
    after,
    `cd /; rm -r ${STAGE}; rmdir "$undo" 2>/dev/null || :`,
  ]
  await runOnHost(site, { lines }, signal)
}

/** Moves the data of a stopped server that is no member into an undo bundle, so that its host can be installed again. */
export async function clearSite(site: Site, kind: string, signal: AbortSignal): Promise<void> {
  const lines = [
    `rm -rf ${STAGE}; rmdir "$undo" 2>/dev/null || :`,
    '[ -z "$(ls -A "$data/version-2"; ls -A "$logs/version-2")" ] || { mkdir -p "$data/version-2" "$logs/version-2"; set_aside; }',
    '[ ! -e "$data/myid" ] || rm "$(readlink -f "$data/myid")"',
  ]
  await runSwap(site, bundleId(kind), lines, signal)
}

export const idOfSite = ({ executor }: Site): number => executor.id
