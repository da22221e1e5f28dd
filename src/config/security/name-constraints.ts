/* Decides whether a CA may issue the names of a certificate (NameConstraintsExtension). Pure. */
import type { X509Certificate } from 'node:crypto'
import type { GeneralName, NameConstraints } from '../../formats/keystore/extensions.ts'
import { addressOf, commonName, detailsOf } from './certificate.ts'

const textOf = ({ bytes }: GeneralName): string => Buffer.from(bytes).toString('latin1').toLowerCase()

/** Java versions disagree about a domain that is empty or starts with a dot. */
const isModelled = (name: GeneralName): boolean =>
  name.type === 'IP' || (name.type === 'DNS' && /^\w/.test(textOf(name)))

function isWithin(name: GeneralName, subtree: GeneralName): boolean {
  if (name.type === 'DNS') return `.${textOf(name)}`.endsWith(`.${textOf(subtree)}`)
  // An IP subtree is an address followed by its mask.
  const { length } = name.bytes
  return name.bytes.every((byte, i) => (byte & subtree.bytes[length + i]!) === subtree.bytes[i])
}

function isAllowed(name: GeneralName, { permitted, excluded }: NameConstraints): boolean {
  const hasSameType = ({ type }: GeneralName): boolean => type === name.type
  const contains = (subtree: GeneralName): boolean => hasSameType(subtree) && isWithin(name, subtree)
  return !excluded.some(contains) && (!permitted.some(hasSameType) || permitted.some(contains))
}

/** Only constraints on DNS names and IP addresses are modelled. */
export function meetsConstraints(certificate: X509Certificate, constraints: NameConstraints): 'yes' | 'no' | 'unknown' {
  const subtrees = [...constraints.permitted, ...constraints.excluded]
  if (!subtrees.every(isModelled)) return 'unknown'
  const names = detailsOf(certificate)?.names ?? []
  // Java 17 throws an exception when it compares an address with a range of the other family.
  const isMixed = ({ type, bytes }: GeneralName): boolean =>
    type === 'IP' && names.some((name) => name.type === 'IP' && 2 * name.bytes.length !== bytes.length)
  if (subtrees.some(isMixed)) return 'unknown'
  if (!names.every((name) => isAllowed(name, constraints))) return 'no'
  // If the common name looks like a host, Java may use it in place of a missing alternative name.
  const common = commonName(certificate) ?? ''
  if (addressOf(common) !== undefined) return names.some(({ type }) => type === 'IP') ? 'yes' : 'unknown'
  if (!/^[\w*.-]+$/.test(common) || names.some(({ type }) => type === 'DNS')) return 'yes'
  return isAllowed({ type: 'DNS', bytes: Buffer.from(common) }, constraints) ? 'yes' : 'unknown'
}
