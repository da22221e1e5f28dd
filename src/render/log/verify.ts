import type { VerifyLogResult } from '../../operations/log/verify.ts'
import { hex64 } from '../../support/bigint.ts'
import { plural } from '../../support/plural.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { padded, widest } from '../common/width.ts'

const VERDICTS = { clean: 'green', torn: 'yellow', damaged: 'red' } as const

/** Prints one line per file, then the findings and the verdict. */
export function verifyText(result: VerifyLogResult, style: Style): string {
  const width = widest(result.files.map(({ file }) => printable(file)))
  const files = result.files.map(({ file, records, firstZxid, lastZxid, tail, usedBytes, bytes }) => {
    const range = firstZxid === null || lastZxid === null ? 'no records' : `${hex64(firstZxid)} to ${hex64(lastZxid)}`
    const end = tail === 'damaged' || tail === 'torn' ? style.color[VERDICTS[tail]](tail) : tail
    return `${padded(printable(file), width)}  ${String(records).padStart(9)} records  ${range}  ${usedBytes} of ${bytes} B  ${end}\n`
  })

  const gapCount = result.gaps.filter(({ expectedNormal }) => !expectedNormal).length
  const epochs = result.gaps.length - gapCount
  const total = result.files.reduce((sum, { records }) => sum + records, 0)
  const counts = [plural(result.files.length, 'log'), plural(total, 'record'), plural(gapCount, 'gap')]
  if (epochs > 0) counts.push(plural(epochs, 'new epoch'))
  if (result.gapsOmitted !== undefined) counts.push(`${result.gapsOmitted} more zxid jumps`)

  const verdict = style.color[VERDICTS[result.verdict]](result.verdict)
  return [...files, findingsText(result.findings, style), `${verdict}: ${counts.join(', ')}\n`].join('')
}
