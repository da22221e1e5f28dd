import type { Fact } from '../../datadir/resolve/fact.ts'
import type { ServerFacts } from '../../datadir/resolve/server.ts'
import { plural } from '../../support/plural.ts'
import { printable, type Style } from '../common/style.ts'
import { hiddenText } from '../common/verbose.ts'

type Row = readonly [name: string, fact: Fact<unknown>, value: string | number | null]

/** One line per fact, with its source. Without --verbose, known facts other than the directories are only counted. */
export function evidenceText(facts: ServerFacts, style: Style): string {
  const { dataDir, dataLogDir, config, myid, role, releases, jvmFlags } = facts
  const rows: readonly Row[] = [
    ['dataDir', dataDir, dataDir.value],
    ['dataLogDir', dataLogDir, dataLogDir.value],
    ['config', config, config.value],
    ['myid', myid, myid.value],
    ['role', role, role.value],
    ['release', releases, releases.value.toReversed().join(', ')],
    ['JVM flags', jvmFlags, jvmFlags.value.join(', ') || 'defaults'],
  ]
  const shown = rows.filter(
    ([, fact]) => style.verbose || fact.status === 'unknown' || fact === dataDir || fact === dataLogDir,
  )
  const hidden = rows.length - shown.length
  return shown.map(line).join('') + (hidden === 0 ? '' : hiddenText(`  ${plural(hidden, 'more fact')}`, style))
}

function line([name, { status, source }, value]: Row): string {
  const assumed = value === null ? '' : `; assuming ${value}`
  const text = status === 'unknown' ? `unknown (${source}${assumed})` : `${value} (${status}: ${source})`
  return `  ${name.padEnd(12)}${printable(text)}\n`
}
