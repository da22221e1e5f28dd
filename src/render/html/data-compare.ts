/* The HTML report of `data compare`: where histories diverge, who would win an election, and which copy to keep. */

import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import type { CompareDataResult } from '../../operations/data/compare.ts'
import { hex64 } from '../../support/bigint.ts'
import { capitalized } from '../../support/capitalized.ts'
import { countText } from '../common/amounts.ts'
import { dataText } from '../data/compare.ts'
import { historyChart } from './history-chart.ts'
import { type Content, html } from './markup.ts'
import { code, type Figure, findingsSection, type Page, pageText, section, table } from './page.ts'

const VERDICTS: Readonly<Record<CompareDataResult['verdict'], Pick<Page['verdict'], 'tone' | 'sentence'>>> = {
  identical: { tone: 'good', sentence: 'All directories have the same history.' },
  prefix: { tone: 'warn', sentence: 'The directories share one history, but some have only part of it.' },
  hole: { tone: 'bad', sentence: 'At least one directory has a gap in its transactions.' },
  diverged: { tone: 'bad', sentence: 'The directories have different histories.' },
}

export function dataComparePage(result: CompareDataResult, pageInfo: ReportOrigin): string {
  const { data, wouldWin, truth, why, findings } = result
  const directoryOrUnknown = (directory: string | null): Content =>
    directory === null ? 'cannot be determined' : code(directory)
  const page: Page = {
    command: 'data compare',
    title: 'Data directory comparison',
    verdict: verdictOf(result),
    figures: figuresOf(result),
    sections: [
      section(
        'Recommendation',
        html`<dl class="answers"><dt>Continue with</dt><dd>${directoryOrUnknown(truth)}<p>${why}</p></dd>
<dt>Data</dt><dd>${dataText(data)}</dd>
<dt>Would win an election</dt><dd>${directoryOrUnknown(wouldWin)}</dd></dl>`,
      ),
      section('Histories', historyChart(result)),
      findingsSection(findings),
      section('Directories', directoryTable(result)),
      section('Missing transactions', missingTransactionsTable(result)),
      section('Pairwise comparison', pairTable(result)),
      section('Trees', treeTable(result)),
    ],
  }
  return pageText(page, pageInfo)
}

function verdictOf({ verdict, data }: CompareDataResult): Page['verdict'] {
  const logsConflict = VERDICTS[verdict].tone === 'bad'
  if (data.verdict === 'different' && !logsConflict) {
    return { tone: 'bad', label: 'Different.', sentence: 'The trees differ, although the logs do not conflict.' }
  }
  return { ...VERDICTS[verdict], label: `${capitalized(verdict)}.` }
}

function figuresOf({ directories, common, firstDifference }: CompareDataResult): readonly Figure[] {
  const figures: Figure[] = [[countText(directories.length), 'directories']]
  if (common !== null) figures.push([hex64(common.toZxid), 'last common zxid'])
  if (firstDifference !== null) figures.push([hex64(firstDifference.zxid), 'first difference'])
  return figures
}

/** Marks the directory that is recommended for recovery. */
function directoryTable({ directories, truth }: CompareDataResult): Content {
  const rows = directories.map((row) => [
    [code(row.directory), row.directory === truth ? html` <strong class="good state">recommended</strong>` : null],
    row.role === 'observer' ? `${row.myid} observer` : (row.myid ?? '-'),
    row.currentEpoch ?? '-',
    code(hex64(row.lastZxid)),
    row.agreedTo === null ? '-' : code(hex64(row.agreedTo)),
    countText(row.loggedRecords),
    html`<span class="state ${row.sound ? 'good' : 'bad'}">${row.sound ? 'sound' : 'not sound'}</span>`,
  ])
  return table({
    caption: 'An election is won by epoch, then last zxid, then id',
    head: ['directory', 'id', 'epoch', 'last zxid', 'agrees up to', 'records', 'state'],
    rows,
    right: [1, 2, 3, 4, 5],
  })
}

const KINDS: Readonly<Record<CompareDataResult['only'][number]['kind'], string>> = {
  before: 'starts later',
  behind: 'ends earlier',
  'snapshot-sync': 'received a snapshot instead',
  branch: 'continued without them',
  hole: 'missing',
}
const MAX_RUNS = 100

function missingTransactionsTable({ only }: CompareDataResult): Content {
  const rows = only
    .slice(0, MAX_RUNS)
    .map(({ lacking, where, kind, fromZxid, toZxid, records }) => [
      code(lacking),
      KINDS[kind],
      code(`${hex64(fromZxid)} to ${hex64(toZxid)}`),
      countText(records),
      code(where),
    ])
  const caption = only.length > MAX_RUNS ? `The first ${MAX_RUNS} of ${countText(only.length)}` : 'Found elsewhere'
  return table({ caption, head: ['directory', 'reason', 'zxids', 'records', 'found in'], rows, right: [3] })
}

function pairTable({ pairs }: CompareDataResult): Content {
  const rows = pairs.map(({ a, b, verdict, different, firstDifference }) => [
    [code(a), ' and ', code(b)],
    html`<span class="state ${VERDICTS[verdict].tone}">${verdict}</span>`,
    firstDifference === null ? '-' : [code(hex64(firstDifference.zxid)), ' ', firstDifference.how],
    countText(different),
  ])
  const head = ['pair', 'verdict', 'first difference', 'conflicting zxids']
  return table({ caption: 'Logs compared record by record', head, rows, right: [3] })
}

function treeTable({ trees }: CompareDataResult): Content {
  const rows = (trees ?? []).map(({ directory, digest }) => [
    code(directory),
    digest === null ? 'cannot be restored at this zxid' : code(hex64(digest)),
  ])
  const caption = `Digests at ${hex64(trees?.[0]?.zxid ?? 0n)}, the highest zxid that all directories reach`
  return table({ caption, head: ['directory', 'digest'], rows })
}
