import type { CertificateView } from '../../config/security/certificate.ts'
import type { CertsResult, PortCertificates, StoreCertificates } from '../../operations/health/certs/check.ts'
import { distinctBy } from '../../support/group.ts'
import { hostPort } from '../../support/host-port.ts'
import { plural } from '../../support/plural.ts'
import { orDash } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, STATUS_COLORS, type Style } from '../common/style.ts'
import { tableText } from '../common/table.ts'

const HEAD = ['SERVER', 'SOURCE', 'CERTIFICATE', 'NAMES', 'EXPIRES', 'DAYS']

export function certsText(result: CertsResult, style: Style): string {
  const { color } = style
  const { ports, findings } = result
  // The client port and the quorum often share their files.
  const stores = distinctBy(result.stores, ({ member, file, state }) => `${member} ${state} ${file}`)
  const status = color[STATUS_COLORS[result.status]](result.status.toUpperCase())
  const name = result.ensemble === null ? 'files' : printable(result.ensemble)
  const tlsPortCount = ports.filter(({ state }) => state === 'tls').length
  const callerRows = result.caller.map((certificate) => ['-', 'zkops (client)', ...cells(certificate)])
  const rows = [...ports.flatMap(portRows), ...stores.flatMap((store) => storeRows(store, findings)), ...callerRows]
  const portsText = result.ensemble === null ? '' : `${tlsPortCount} of ${ports.length} ports present certificates, `
  return [
    `${color.bold(name)}: ${status}: ${portsText}${plural(stores.length, 'store')}\n`,
    findingsText(findings, style),
    rows.length === 0 ? '' : tableText(HEAD, rows, style),
  ].join('')
}

function portRows({ member, kind, host, port, state, reason, chain }: PortCertificates): readonly string[][] {
  const endpoint = `${kind} ${hostPort({ host, port })}`
  if (state !== 'tls') return [[orDash(member), endpoint, state === 'closed' ? 'not listening' : (reason ?? state)]]
  return chain.map((certificate, i) => [i === 0 ? orDash(member) : '', i === 0 ? endpoint : '', ...cells(certificate)])
}

/** A file that may not be opened has the state `missing` too, and only its finding tells the two apart. */
function stateText({ member, file, state }: StoreCertificates, findings: CertsResult['findings']): string {
  const isUndecided = findings.some(
    (finding) =>
      finding.code === 'certs.store-unknown' && finding.file === file && `${finding.member ?? null}` === `${member}`,
  )
  if (state === 'missing' && isUndecided) return 'unreadable'
  return state === 'opened' ? 'empty' : state
}

function storeRows(store: StoreCertificates, findings: CertsResult['findings']): readonly string[][] {
  const { member, file, certificates } = store
  if (certificates.length === 0) return [[orDash(member), file, stateText(store, findings)]]
  return certificates.map((certificate, i) => [
    i === 0 ? orDash(member) : '',
    i === 0 ? file : '',
    ...cells(certificate),
  ])
}

function cells({ subject, names, authority, validTo, daysLeft }: CertificateView): readonly string[] {
  const namesText = authority && names.length < 2 ? 'CA' : names.join(', ')
  return [subject, namesText, validTo.slice(0, 'YYYY-MM-DD'.length), String(Math.floor(daysLeft))]
}
