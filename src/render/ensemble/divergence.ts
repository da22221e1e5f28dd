/* The text of `ensemble divergence`: the verdict, the znodes that differ, the findings and a table of members. */

import type { ComparedTrees, Divergence } from '../../operations/ensemble/divergence.ts'
import { hex64 } from '../../support/bigint.ts'
import { hostText } from '../../support/host-port.ts'
import type { DifferingZnode, MemberCopy } from '../../znodes/members/differences.ts'
import { countOrDash, countText, hexOrDash } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { type Column, fittedTableText, type TableDisplay } from '../common/fitted-table.ts'
import { printable, type Style } from '../common/style.ts'
import { dataText } from '../log/value-text.ts'
import { colorByState } from './status.ts'

const SENTENCES = {
  same: 'all members have the same data',
  diverged: 'members have different data',
  unknown: 'not every member could be compared completely',
} as const

const VERDICT_COLORS = { same: 'green', diverged: 'red', unknown: 'yellow' } as const

const SHOWN_ZNODES = 50
const HASH_DIGITS = 12
const VALUE_WIDTH = 60

export function divergenceText(result: Divergence, terminal: TableDisplay): string {
  const { style } = terminal
  const { trees } = result
  // If no znodes were read, the headline counts the zxids at which digests were compared instead.
  const coverage = trees?.znodes ? treeCoverageText(trees) : `compared at ${countText(result.compared)} zxids`
  return [
    `${style.color.bold(printable(result.ensemble))}: ${verdictText(result, style)}; ${coverage}\n`,
    trees ? differencesText(trees, style) : '',
    findingsText(result.findings, style),
    fittedTableText(result.members, memberColumns(style), terminal),
  ].join('')
}

function verdictText({ verdict, trees, zxid, aclsCompared }: Divergence, { color }: Style): string {
  const paint = color[VERDICT_COLORS[verdict]]
  if (verdict !== 'same') return paint(SENTENCES[verdict])
  const subtree = trees?.complete && trees.path !== '/' ? ` in ${printable(trees.path)}` : ''
  const limit = zxid === null ? '' : ` up to ${hex64(zxid)}`
  const caveat = aclsCompared ? '' : color.yellow(', but ACLs were not compared')
  return paint(SENTENCES.same + subtree + limit) + caveat
}

function differencesText({ differences, differing }: ComparedTrees, style: Style): string {
  const entries = differences.slice(0, SHOWN_ZNODES).map((znode) => differingZnodeText(znode, style))
  const omittedCount = differing - entries.length
  if (omittedCount > 0) {
    entries.push(
      `${countText(omittedCount)} more znodes differ; --json lists the first 1,000, and --path selects a subtree\n`,
    )
  }
  return entries.join('')
}

function treeCoverageText({ znodes, differing, notCompared }: ComparedTrees): string {
  const caveat = notCompared === 0 ? '' : `, ${countText(notCompared)} not compared`
  return `${countText(znodes)} znodes read, ${countText(differing)} different${caveat}`
}

/** Shows the path of a znode and each member's copy of it. Members with the same copy share a line. */
function differingZnodeText({ path, parts, copies }: DifferingZnode, style: Style): string {
  const { color } = style
  const lines = [...Map.groupBy(copies, (copy) => copyText(copy, parts, style))].map(([text, group]) => {
    const members = printable(group.map(({ member }) => member).join(', '))
    return `    ${group.length === 1 ? 'server' : 'servers'} ${members}: ${text}\n`
  })
  return `${color.yellow('~')} ${printable(path)}  ${color.dim(parts.join(', '))}\n${lines.join('')}`
}

/** Describes the differing `parts` of one member's copy. A copy without a stat is missing or unreadable. */
function copyText(copy: MemberCopy, parts: DifferingZnode['parts'], style: Style): string {
  const { state, stat, error, acl = '' } = copy
  if (stat === undefined) return error === undefined ? state : `cannot be served (${error})`
  const owner = stat.ephemeralOwner === 0n ? '' : `, owner ${hex64(stat.ephemeralOwner)}`
  const partDescriptions = {
    existence: `czxid ${hex64(stat.czxid)}, ctime ${stat.ctime.toISOString()}${owner}`,
    data: `${valueText(copy, style)}, version ${stat.version}, mzxid ${hex64(stat.mzxid)}, mtime ${stat.mtime.toISOString()}`,
    acl: `acl ${printable(acl)}, aversion ${stat.aversion}`,
    children: `numChildren ${stat.numChildren}, cversion ${stat.cversion}, pzxid ${hex64(stat.pzxid)}`,
  }
  const descriptions = parts.map((part) => partDescriptions[part])
  // If the existence differs, the value is shown too, unless the `data` part has already shown it.
  if (parts.includes('existence') && !parts.includes('data')) descriptions.unshift(valueText(copy, style))
  return descriptions.join(', ')
}

/**
 * `data` is null for null data, and undefined for a value that is secret, unreadable or so large that only its
 * hash was kept. The copy must have a stat.
 */
function valueText({ stat, data, sha256, redacted }: MemberCopy, style: Style): string {
  if (data !== undefined) {
    const value = data === null ? null : Buffer.from(data.value, data.encoding)
    return dataText({ path: null, data: value }, { data: true, dataWidth: VALUE_WIDTH, showSecrets: false, style })
  }
  const size = `${stat!.dataLength} B`
  if (redacted) return `(redacted) ${size}`
  if (sha256 === undefined) return `(unreadable) ${size}`
  return `sha256 ${sha256.slice(0, HASH_DIGITS)} ${size}`
}

type Member = Divergence['members'][number]

/** On a narrow terminal, the columns with the highest `keep` are dropped first. Those with 0 always stay. */
function memberColumns(style: Style): readonly Column<Member>[] {
  return [
    { head: 'id', keep: 0, text: ({ id }) => (id === null ? '?' : String(id)) },
    { head: 'host', keep: 0, text: ({ host, clientPort }) => hostText(host, clientPort) },
    { head: 'version', keep: 7, text: ({ version }) => version ?? '-' },
    {
      head: 'state',
      keep: 1,
      text: ({ state }) => state,
      paint: (text, { state }) => colorByState(state, text, style),
    },
    { head: 'zxid', keep: 2, text: ({ zxid }) => hexOrDash(zxid) },
    { head: 'znodes', keep: 3, text: ({ znodes }) => countOrDash(znodes) },
    { head: 'ephemerals', keep: 6, text: ({ ephemerals }) => countOrDash(ephemerals) },
    { head: 'digests', keep: 4, text: ({ digests }) => countOrDash(digests) },
    { head: 'from', keep: 5, text: ({ fromZxid }) => hexOrDash(fromZxid) },
    { head: 'to', keep: 5, text: ({ toZxid }) => hexOrDash(toZxid) },
  ]
}
