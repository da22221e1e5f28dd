import type { VerifySnapshotResult } from '../../datadir/read/examine-snapshot.ts'
import { hex64 } from '../../support/bigint.ts'
import { plural } from '../../support/plural.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { verificationText } from './proof.ts'

/** Prints a summary of the snapshot, then the findings and the verdict. */
export function snapshotVerifyText(result: VerifySnapshotResult, style: Style): string {
  const { file, compression, format, nodes, sessions, acls, digest, lastZxid, fuzzy, nameZxid, verdict, proof } = result
  const compressionText = compression === 'none' ? '' : `, ${compression}`
  // The blocks that identify a newer format are at the end of the file, and may be lost.
  const later = verdict === 'damaged' && format !== '3.9' ? ' or later' : ''
  const digestStatus = proof === null && verdict === 'damaged' ? 'not verified' : verificationText(proof ?? null, style)
  const lines = [
    `${printable(file)}  format ${format}${later}${compressionText}`,
    `  ${plural(nodes, 'znode')}, ${plural(sessions, 'session')}, ${plural(acls, 'ACL')}`,
  ]
  if (nameZxid !== null) lines.push(`  taken at ${hex64(nameZxid)}${verdict === 'valid' ? fuzzyText(fuzzy) : ''}`)
  if (digest !== null) lines.push(`  ${digestText(digest)}`)
  if (lastZxid !== null) lines.push(`  last zxid ${hex64(lastZxid)}`)
  if (proof !== undefined) lines.push(`  with the logs: ${digestStatus}`)

  const paint = verdict === 'valid' ? style.color.green : style.color.red
  const server = result.serverAccepts ? 'a server loads it' : 'a server does not load it'
  return [
    ...lines.map((line) => `${line}\n`),
    findingsText(result.findings, style),
    `${paint(verdict)}: ${server}\n`,
  ].join('')
}

function fuzzyText(fuzzy: VerifySnapshotResult['fuzzy']): string {
  return fuzzy === null ? '' : `, fuzzy: transactions up to ${hex64(fuzzy.toZxid)} were applied while it was written`
}

function digestText({ stored, zxid, match, computed }: NonNullable<VerifySnapshotResult['digest']>): string {
  const subject = `digest ${hex64(stored)} of ${hex64(zxid)}`
  if (match !== null) return `${subject} ${match ? 'matches' : 'does not match'}`
  if (computed === null) return `${subject} was not checked`
  return `${subject} is not expected to match this tree`
}
