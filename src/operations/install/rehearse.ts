/* Checks before the stop that the old data of every member can be moved aside, and that the new data can arrive. */
import { dirname } from 'node:path'
import { UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { onEach, siteName } from '../../change/install/site.ts'
import { runOnHost } from '../../change/member/host.ts'
import type { HostFiles } from '../../change/member/host-files.ts'
import { probeInput } from '../../net/remote/input-probe.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { MemberSite } from './member-site.ts'

type Subject = Pick<MemberSite, 'executor' | 'dataDir' | 'files'>

const MIB = 1 << 20
/** Covers the small files, and what a running server writes until its stop. */
const MARGIN_BYTES = MIB
const MARGIN = 1.1

const bytesIn = ({ entries }: HostFiles, directory: string): number =>
  [...entries].reduce((sum, [path, { bytes }]) => (dirname(path) === directory ? sum + bytes : sum), 0)

/** `stagedBytes` of new data wait in the undo directory of dataDir while the old files are copied. Pure. */
export function moveRefusal(site: Subject, stagedBytes: number): Refusal | null {
  for (const stores of Map.groupBy(site.files.separate, ({ device }) => device).values()) {
    const { root, freeBytes } = stores[0]!
    const oldBytes = stores.reduce((sum, store) => sum + bytesIn(site.files, `${store.root}/version-2`), 0)
    const staged = stores.some((store) => store.root === site.dataDir) ? stagedBytes : 0
    const neededBytes = Math.ceil(MARGIN * oldBytes) + staged + MARGIN_BYTES
    if (neededBytes <= freeBytes) continue
    const problem = `${root}/version-2 on ${siteName(site)} is on another file system than ${root}/${UNDO_DIRECTORY}, which needs ${Math.ceil(neededBytes / MIB)} MiB for the old files and has ${Math.floor(freeBytes / MIB)} MiB`
    const remedy = `Free space there, or make ${UNDO_DIRECTORY} a link to a directory beside the real version-2`
    return refusal('disk', `${problem}. ${remedy}`, { neededBytes, freeBytes })
  }
  return null
}

export function moveNotes(sites: readonly Subject[]): readonly string[] {
  return sites.flatMap((site) =>
    site.files.separate.map(
      ({ root }) =>
        `${root}/version-2 on ${siteName(site)} is on another file system than ${UNDO_DIRECTORY}, so its old files are copied, which lengthens the downtime`,
    ),
  )
}

/** A change that sends no files still reads some after the stop, which only a terminal prevents. */
export async function transferRefusal(
  sites: readonly Subject[],
  sendsFiles: boolean,
  signal: AbortSignal,
): Promise<Refusal | null> {
  const refusals = await onEach(sites, async (site) => {
    const fault = await probeInput(site.executor, signal)
    if (fault === undefined || !(sendsFiles || fault.isTerminal)) return null
    return refusal('executor', `cannot transfer the files of ${siteName(site)}: ${fault.why}`)
  })
  return refusals.find(Boolean) ?? null
}

/** Moves a file from each version-2 into its undo directory, and removes it. Throws as `runOnHost`. */
export async function tryMoves(sites: readonly MemberSite[], signal: AbortSignal): Promise<void> {
  const lines = [
    'try_move() (',
    '[ -d "$1/version-2" ] || exit 0',
    `undo=$1/${UNDO_DIRECTORY} file=$1/version-2/.zkops-probe`,
    `trap 'as_server rm -rf "$file" "$undo/.0.partial-probe"; remove_if_empty "$undo"' EXIT`,
    'open_directories "$1"',
    'as_server mkdir -p "$undo/.0.partial-probe"',
    'echo probe | save "$file"',
    'as_server mv "$file" "$undo/.0.partial-probe"',
    ')',
    'try_move "$data"',
    'try_move "$logs"',
  ]
  await onEach(sites, (site) => runOnHost(site, { lines }, signal))
}
