/*
 * Plans the copy of a subtree to local files. The whole subtree is read for the plan, so applying the plan only writes
 * the files.
 */

import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Connection } from '../../../change/znodes/connection.ts'
import { tallyWarning } from '../../../change/znodes/findings.ts'
import { tallyText } from '../../../change/znodes/tally.ts'
import { VOLUME_ENTRIES } from '../../../datadir/names.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import {
  type Applied,
  type Change,
  LOSES_NOTHING,
  makePlan,
  type Plan,
  type Refusal,
  refusal,
  refusedChange,
  reversibleStep,
  withNotes,
} from '../../../support/change.ts'
import { attempt } from '../../../support/errors.ts'
import { plural } from '../../../support/plural.ts'
import type { Progress } from '../../../support/progress.ts'
import { call } from '../../../support/shell-words.ts'
import { findingsOf } from '../../../znodes/live/reads.ts'
import { installFiles, targetRefusal } from './install-files.ts'
import { inside, type Location } from './locations.ts'
import { KIND } from './sources.ts'
import { readSubtree, type SpooledSubtree } from './spooled-subtree.ts'

export interface DownloadOptions {
  readonly source: Location
  readonly target: Location
  readonly showSecrets: boolean
  readonly rate: number | undefined
  readonly progress: Progress
}

export async function planDownload(connection: Connection, options: DownloadOptions): Promise<Change> {
  const subtree = await readSubtree(connection, options)
  const { znodes, isFile, ephemerals } = subtree
  const file = destinationOf(options, isFile)
  const plan = downloadPlan(connection, options.source, subtree, file)

  const findings = [
    ...findingsOf(connection),
    ...tallyWarning('znode.ephemeral', ephemerals, `${tallyText(ephemerals, 'ephemeral znode')} will not be copied`),
  ]
  const refused = contentRefusal(subtree, options.showSecrets) ?? (await targetRefusal(file, subtree))
  if (refused !== undefined) return refusedChange(plan, refused, findings)

  async function apply(): Promise<Applied> {
    await installFiles(subtree, file, connection.signal).finally(subtree.spool.close)
    const verified = [{ check: 'content', ok: true, detail: `${plural(znodes, 'znode')} read back from the files` }]
    return { stepsDone: 1, verified, journal: null, undo: plan.undo }
  }
  return { plan, refused: null, findings, apply }
}

function destinationOf({ source, target }: DownloadOptions, isFile: boolean): string {
  // As with cp, a single file is put inside a target that is a directory.
  const goesInside = isFile && attempt(() => statSync(target.path).isDirectory())
  return resolve((goesInside ? inside(target, source) : target).path)
}

function downloadPlan(connection: Connection, source: Location, subtree: SpooledSubtree, file: string): Plan {
  const { znodes, bytes, sha256, isFile, restricted } = subtree
  const undo = isFile ? call('rm', file) : directoryUndo(file)
  const base = { ensemble: targetName(connection.target), path: source.path, chroot: connection.chroot, sha256 }
  const steps = [reversibleStep('write', file, `${plural(znodes, 'znode')}, ${bytes} B of data`)]
  const lostAclsNote = `Files do not keep the ACL of ${tallyText(restricted)}. "zkops znode export" keeps ACLs.`
  return withNotes(
    makePlan({ kind: KIND, base, steps, loses: LOSES_NOTHING, undo }),
    restricted.count > 0 ? [lostAclsNote] : [],
  )
}

/** An existing directory stays, with the entries that its volume has of its own. */
function directoryUndo(directory: string): string {
  if (!existsSync(directory)) return call('rm', '-r', directory)
  const kept = [...VOLUME_ENTRIES].filter((name) => existsSync(join(directory, name)))
  const tests = ['-mindepth', '1', '-maxdepth', '1', ...kept.flatMap((name) => ['-not', '-name', name])]
  return `${call('find', `${directory}/`, ...tests)} -exec rm -r {} +`
}

export function contentRefusal(
  { unsafe, secrets }: Pick<SpooledSubtree, 'unsafe' | 'secrets'>,
  showSecrets: boolean,
): Refusal | undefined {
  if (unsafe.count > 0) {
    return refusal(
      'output',
      `the name of ${tallyText(unsafe)} is too long or invalid for a file. Use "znode export" instead`,
    )
  }
  if (secrets.count === 0 || showSecrets) return undefined
  return refusal('secret', `the value of ${tallyText(secrets)} is a secret. Pass --show-secrets to write it to a file`)
}
