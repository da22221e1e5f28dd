import type { FileDiff } from '../../change/files/write.ts'
import type { ConvertedFile } from '../../operations/config/convert.ts'
import { printable, type Style } from '../common/style.ts'
import { fmtText } from './fmt.ts'

/** Lists each change with its reason, then the diffs of existing files. */
export function convertedText(members: readonly ConvertedFile[], diffs: readonly FileDiff[], style: Style): string {
  const reasons = members.map(({ file, changes }) => {
    const lines = changes.map(({ key, before, after, why }) => {
      const to = after === null ? 'removed' : printable(after)
      const from = before === null ? '' : ` ${style.color.dim(printable(before))}`
      return `  ${style.color.bold(printable(key))}${from} → ${to}\n      ${printable(why)}\n`
    })
    return `${style.color.bold(printable(file))}\n${lines.length === 0 ? '  unchanged\n' : lines.join('')}`
  })
  return `${reasons.join('')}${fmtText(diffs, style)}`
}
