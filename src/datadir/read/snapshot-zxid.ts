import { ZkopsError } from '../../support/errors.ts'

/** The possible sources of a snapshot's zxid. */
interface ZxidSources {
  readonly file: string
  readonly nameZxid: bigint | null
  /** The digest block after the nodes. An empty block has zxid 0. */
  readonly digest: { readonly zxid: bigint } | null
  readonly lastZxid: bigint | null
}

/** Takes the zxid from the name, or else from the blocks after the nodes. Throws `input.no-zxid` without either. */
export function snapshotZxid({ file, nameZxid, digest, lastZxid }: ZxidSources): bigint {
  if (nameZxid !== null) return nameZxid
  if (digest !== null && digest.zxid > 0n) return digest.zxid
  if (lastZxid !== null) return lastZxid
  throw new ZkopsError('input.no-zxid', `cannot determine the zxid of ${file} from its name or content`, {
    file,
    hint: 'Restore the original file name: snapshot.<zxid>.',
  })
}
