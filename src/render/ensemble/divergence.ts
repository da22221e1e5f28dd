import type { ComparedTrees, Divergence } from '../../operations/ensemble/divergence.ts'
import { hex64 } from '../../support/bigint.ts'
import { groupBy } from '../../support/group.ts'
import { hostText } from '../../support/host-port.ts'
import type { DifferingZnode, MemberCopy } from '../../znodes/members/differences.ts'
import { countOrDash, countText, hexOrDash } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { type Column, fittedTableText, type TableDisplay } from '../common/table.ts'
import { dataText } from '../log/txn-text.ts'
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
  const { color } = style
  const paint = color[VERDICT_COLORS[result.verdict]]
  const { trees, zxid } = result
  const isSame = result.verdict === 'same'
  const scopeText = isSame && trees?.complete && trees.path !== '/' ? ` in ${printable(trees.path)}` : ''
  const sentence = `${SENTENCES[result.verdict]}${scopeText}${isSame && zxid !== null ? ` up to ${hex64(zxid)}` : ''}`
  const caveat = isSame && !result.aclsCompared ? color.yellow(', but ACLs were not compared') : ''
  const compared = trees?.znodes ? znodesText(trees) : `compared at ${countText(result.compared)} zxids`
  const shown = trees?.differences.slice(0, SHOWN_ZNODES) ?? []
  const more = (trees?.differing ?? 0) - shown.length
  return [
    `${color.bold(printable(result.ensemble))}: ${paint(sentence)}${caveat}; ${compared}\n`,
    ...shown.map((znode) => znodeText(znode, style)),
    more > 0
      ? `${countText(more)} more znodes differ; --json lists the first 1,000, and --path selects a subtree\n`
      : '',
    findingsText(result.findings, style),
    fittedTableText(result.members, memberColumns(style), terminal),
  ].join('')
}

function znodesText({ znodes, differing, notCompared }: ComparedTrees): string {
  const hidden = notCompared === 0 ? '' : `, ${countText(notCompared)} not compared`
  return `${countText(znodes)} znodes read, ${countText(differing)} different${hidden}`
}

/** Members with the same copy share a line. */
function znodeText({ path, parts, copies }: DifferingZnode, style: Style): string {
  const { color } = style
  const lines = [...groupBy(copies, (copy) => copyText(copy, parts, style))].map(([text, same]) => {
    const members = printable(same.map(({ member }) => member).join(', '))
    return `    ${same.length === 1 ? 'server' : 'servers'} ${members}: ${text}\n`
  })
  return `${color.yellow('~')} ${printable(path)}  ${color.dim(parts.join(', '))}\n${lines.join('')}`
}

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
  return [
    ...(parts.includes('existence') && !parts.includes('data') ? [valueText(copy, style)] : []),
    ...parts.map((part) => partDescriptions[part]),
  ].join(', ')
}

function valueText({ stat, data, sha256, redacted }: MemberCopy, style: Style): string {
  if (data !== undefined) {
    const value = data && Buffer.from(data.value, data.encoding)
    return dataText({ path: null, data: value }, { data: true, dataWidth: VALUE_WIDTH, showSecrets: false, style })
  }
  const size = `${stat!.dataLength} B`
  if (redacted) return `(redacted) ${size}`
  if (sha256 === undefined) return `(unreadable) ${size}`
  return `sha256 ${sha256.slice(0, HASH_DIGITS)} ${size}`
}

type Member = Divergence['members'][number]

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
