/* The file that `backup restore` and `snapshot build` leave next to `myid`, so that later backups of the directory start a new timeline. */

import { MARKER_NAME } from '../datadir/resolve/stores.ts'
import { unlessError } from '../support/errors.ts'
import { sha256 } from '../support/sha256.ts'
import { decodeDocument, encodeDocument } from './format.ts'

export interface RestoreMarker {
  readonly id: string
  /** The repository and the timeline that were restored. `snapshot build` omits both, and `lastTimeline` too. */
  readonly repository?: string
  readonly timeline?: number
  /** The highest timeline id at the time of the restore. Earlier releases require this field. */
  readonly lastTimeline?: number
  readonly zxid: bigint
  /** Null for a standalone server. `snapshot build` does not set it. */
  readonly acceptedEpoch?: number | null
}

/** The marker of an edited tree. Members that were built separately get the same one. */
export function editMarker(zxid: bigint, edits: readonly string[]): { readonly name: string; readonly bytes: Buffer } {
  const marker: RestoreMarker = { id: sha256([zxid, ...edits].join('\n')).slice(0, 16), zxid }
  return { name: MARKER_NAME, bytes: encodeDocument(marker) }
}

/** A missing or damaged marker is ignored, and the timeline is then identified from the data alone. */
export function parseMarker(text: string, file: string): RestoreMarker | undefined {
  return unlessError('input.damaged-object', () => decodeDocument<RestoreMarker>(Buffer.from(text), file))
}
