import type { CertificateView } from '../../config/security/certificate.ts'
import type { CertsResult, PortCertificates, StoreCertificates } from '../../operations/health/certs/check.ts'
import { hostPort } from '../../support/host-port.ts'
import { plural } from '../../support/plural.ts'
import { orDash } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, STATUS_COLORS, type Style } from '../common/style.ts'
import { tableText } from '../common/table.ts'

const HEAD = ['SERVER', 'SOURCE', 'CERTIFICATE', 'NAMES', 'EXPIRES', 'DAYS']

export function certsText(result: CertsResult, style: Style): string {
  const { color } = style
  const { ports, stores, findings } = result
  const status = color[STATUS_COLORS[result.status]](result.status.toUpperCase())
  const name = result.ensemble === null ? 'files' : printable(result.ensemble)
  const tlsPortCount = ports.filter(({ state }) => state === 'tls').length
  const callerRows = result.caller.map((certificate) => ['-', 'zkops (client)', ...cells(certificate)])
  const rows = [...ports.flatMap(portRows), ...stores.flatMap(storeRows), ...callerRows]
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

function storeRows({ member, file, state, certificates }: StoreCertificates): readonly string[][] {
  if (certificates.length === 0) return [[orDash(member), file, state === 'opened' ? 'empty' : state]]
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
