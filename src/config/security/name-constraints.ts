/* Decides whether a CA may issue the names of a certificate (NameConstraintsExtension). Pure. */
import type { X509Certificate } from 'node:crypto'
import type { GeneralName, NameConstraints } from '../../formats/keystore/extensions.ts'
import { detailsOf } from './certificate.ts'
import { addressOf, commonName } from './certificate-names.ts'

const lowerCaseText = ({ bytes }: GeneralName): string => Buffer.from(bytes).toString('latin1').toLowerCase()

/**
 * Whether the effect of a constraint can be predicted. A domain that is empty or starts with a dot is excluded, because
 * Java versions disagree about it.
 */
const isModelled = (name: GeneralName): boolean =>
  name.type === 'IP' || (name.type === 'DNS' && /^\w/.test(lowerCaseText(name)))

function isWithin(name: GeneralName, subtree: GeneralName): boolean {
  if (name.type === 'DNS') return `.${lowerCaseText(name)}`.endsWith(`.${lowerCaseText(subtree)}`)
  // An IP subtree is a network address followed by its mask.
  const mask = subtree.bytes.subarray(name.bytes.length)
  return name.bytes.every((byte, i) => (byte & mask[i]!) === subtree.bytes[i])
}

/** An IP subtree holds an address and a mask, so it is twice as long as an address of its family. */
function mixesIpFamilies(name: GeneralName, subtree: GeneralName): boolean {
  return name.type === 'IP' && subtree.type === 'IP' && subtree.bytes.length !== 2 * name.bytes.length
}

function isAllowed(name: GeneralName, { permitted, excluded }: NameConstraints): boolean {
  const hasSameType = ({ type }: GeneralName): boolean => type === name.type
  const contains = (subtree: GeneralName): boolean => hasSameType(subtree) && isWithin(name, subtree)
  if (excluded.some(contains)) return false
  const isTypeRestricted = permitted.some(hasSameType)
  return !isTypeRestricted || permitted.some(contains)
}

/** Returns `unknown` if Java's decision cannot be predicted, as for constraints on anything but DNS names and IPs. */
export function meetsConstraints(certificate: X509Certificate, constraints: NameConstraints): 'yes' | 'no' | 'unknown' {
  const subtrees = [...constraints.permitted, ...constraints.excluded]
  if (!subtrees.every(isModelled)) return 'unknown'
  const alternativeNames = detailsOf(certificate)?.names ?? []
  // Java 17 throws an exception when it compares an address with a range of the other family.
  if (subtrees.some((subtree) => alternativeNames.some((name) => mixesIpFamilies(name, subtree)))) return 'unknown'
  if (!alternativeNames.every((name) => isAllowed(name, constraints))) return 'no'
  return judgeCommonName(commonName(certificate) ?? '', alternativeNames, constraints)
}

/**
 * Java may check a common name that looks like a host in place of a missing alternative name of the same type. That is
 * not certain, so a common name that could violate the constraints gives `unknown`, and never `no`.
 */
function judgeCommonName(
  subjectName: string,
  alternativeNames: readonly GeneralName[],
  constraints: NameConstraints,
): 'yes' | 'unknown' {
  if (addressOf(subjectName) !== undefined) {
    return alternativeNames.some(({ type }) => type === 'IP') ? 'yes' : 'unknown'
  }
  const looksLikeHost = /^[\w*.-]+$/.test(subjectName)
  if (!looksLikeHost || alternativeNames.some(({ type }) => type === 'DNS')) return 'yes'
  return isAllowed({ type: 'DNS', bytes: Buffer.from(subjectName) }, constraints) ? 'yes' : 'unknown'
}
