/*
 * A one-screen summary of a tree:
 *
 *     tree at 0x58  2026-11-23 13:36:34.843 UTC
 *       from       snapshot.45, log.46
 *       snapshot   format 3.9, 4.2 KiB, gzip, database 0x0
 *       znodes     107 (persistent 90, ephemeral 10, container 3, ttl 3)
 *       ...
 */

import type { TreeProof } from '../../datadir/read/open-tree.ts'
import type { ShownSnapshot, ShownTree } from '../../operations/snapshot/show.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOf, countText, sizeText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { timeText } from '../log/txn-json.ts'

/** The maximum number of logs that are listed by name. */
const MAX_LOGS = 3

export function snapshotShowText(tree: ShownTree, style: Style): string {
  const { color } = style
  const {
    snapshot,
    zxid,
    timeMs,
    nodes,
    kinds,
    dataBytes,
    sessions,
    acls,
    digest,
    proof,
    parents: widestParents,
  } = tree
  const time = timeMs === null ? '' : `  ${utcTimeText(timeMs)}`
  const rows: readonly (readonly [string, string])[] = [
    ['from', printable(sourceText(tree))],
    ...(snapshot === null ? [] : [['snapshot', snapshotFormatText(snapshot)] as const]),
    ['znodes', `${countText(nodes)} as counted by srvr: ${kindsText(kinds)}, and the root a second time`],
    ['data', sizeText(dataBytes)],
    ['sessions', countText(sessions)],
    ['ACLs', `${countText(acls)} lists`],
    ['digest', digest === null ? 'none in these files' : hex64(digest)],
    ['proof', verificationText(proof, style)],
    ...widestParents.map(
      ({ path, children }, i) =>
        [i === 0 ? 'widest' : '', `${printable(path)}  ${countText(children)} children`] as const,
    ),
  ]
  return [
    `${color.bold(`tree ${zxid === null ? 'at an unknown zxid' : `at ${hex64(zxid)}`}`)}${time}\n`,
    ...rows.map(([name, text]) => `  ${color.dim(name.padEnd(9))} ${text}\n`),
    findingsText(tree.findings, style),
  ].join('')
}

function utcTimeText(timeMs: number): string {
  return `${(timeText(BigInt(timeMs)) ?? '-').replace('T', ' ').slice(0, -'Z'.length)} UTC`
}

function sourceText({ source: { snapshot, logs } }: ShownTree): string {
  const start = snapshot ?? 'the start of the history'
  if (logs.length <= MAX_LOGS) return [start, ...logs].join(', ')
  return `${start}, ${logs[0]} … ${logs.at(-1)} (${countOf(logs.length, 'log')})`
}

function snapshotFormatText({ format, fileBytes, compression, dbId }: ShownSnapshot): string {
  const size = fileBytes === undefined ? '' : `, ${sizeText(fileBytes)}`
  return `format ${format}${size}${compression === 'none' ? '' : `, ${compression}`}, database ${hex64(dbId)}`
}

function kindsText(kinds: ShownTree['kinds']): string {
  return Object.entries(kinds)
    .filter(([kind, count]) => count > 0 || kind === 'persistent')
    .map(([kind, count]) => `${countText(count)} ${kind}`)
    .join(', ')
}

const SNAPSHOT_DIGEST_TEXTS: Readonly<Record<TreeProof['snapshotDigest'], string>> = {
  right: "the snapshot's digest matches its tree",
  wrong: "the snapshot's digest does not match its tree",
  stale: "the snapshot's digest was already outdated when it was written",
  waiting: "the snapshot's digest is for a later zxid, which was not reached",
  older: "the snapshot's digest is for an earlier zxid",
  empty: "the snapshot's digest is empty",
  none: 'the snapshot has no digest',
}

/** Says how far the digests in the files confirm the tree. `proof` is null if the files have no digests. */
export function verificationText(proof: TreeProof | null, { color }: Style): string {
  if (proof === null) {
    return 'none: these files have no digest (none is written by 3.4, by 3.5, or after a start without replay)'
  }
  const {
    fromZxid,
    toZxid,
    txns,
    checked: comparedDigests,
    undigested: changesWithoutDigest,
    firstMismatch,
    snapshotDigest,
  } = proof
  if (firstMismatch !== null) {
    // The root can be stored with an empty path.
    const location = firstMismatch.path === null ? '' : ` on ${printable(firstMismatch.path || '/')}`
    return color.red(`NOT verified: the first digest mismatch is at ${hex64(firstMismatch.zxid)}${location}`)
  }

  // If nothing was replayed, the snapshot's own digest is the only evidence.
  if (txns === 0 || fromZxid === null) {
    const text = `no transactions; ${SNAPSHOT_DIGEST_TEXTS[snapshotDigest]}`
    if (snapshotDigest === 'right') return color.green(text)
    return snapshotDigest === 'wrong' ? color.red(text) : text
  }

  const range = `from ${hex64(fromZxid)} to ${hex64(toZxid)}, ${countOf(txns, 'transaction')}`
  if (comparedDigests === 0) return `replayed ${range}, none with a digest that can be compared`
  if (changesWithoutDigest === 0) return color.green(`verified ${range}, all digests match`)
  return `partly verified ${range}, ${countText(comparedDigests)} digests match; the last ${countText(changesWithoutDigest)} changes have no digest`
}
