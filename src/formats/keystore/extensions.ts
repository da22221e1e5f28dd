/*
 * The fields of a certificate that Node does not expose (RFC 5280).
 *
 *   Certificate     = SEQUENCE { SEQUENCE { [0] version OPTIONAL, ..., [3] SEQUENCE OF Extension }, algorithm, signature }
 *   Extension       = SEQUENCE { OID, critical BOOLEAN DEFAULT FALSE, OCTET STRING }
 *   NameConstraints = SEQUENCE { [0] permitted OPTIONAL, [1] excluded OPTIONAL }, each of SEQUENCE { GeneralName }
 */
import { contentOf, type Der, FIRST, INTEGER, integerOf, OCTETS, oidOf, partsOf, readAll } from './der.ts'

export const EXTENSIONS = {
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  certificatePolicies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
  inhibitAnyPolicy: '2.5.29.54',
  nsCertType: '2.16.840.1.113730.1.1',
} as const

/** The `bytes` of an address in a constraint are followed by its mask. */
export interface GeneralName {
  readonly type: 'DNS' | 'IP' | 'other'
  readonly bytes: Uint8Array
}

export interface NameConstraints {
  readonly permitted: readonly GeneralName[]
  readonly excluded: readonly GeneralName[]
}

export interface CertificateDetails {
  readonly isVersion1: boolean
  readonly signatureAlgorithm: string
  /** Maps the OID of each extension to whether it is critical. */
  readonly extensions: ReadonlyMap<string, boolean>
  /** The first byte of each bit string. Undefined without the extension. */
  readonly keyUsage: number | undefined
  readonly nsCertType: number | undefined
  readonly pathLength: number | undefined
  readonly names: readonly GeneralName[]
  readonly nameConstraints: NameConstraints | undefined
}

const BOOLEAN = 0x01
const BIT_STRING = 0x03
const EXCLUDED = 0xa1
const EXTENSION_LIST = 0xa3
const DNS_NAME = 0x82
const IP_ADDRESS = 0x87
const NAME_TYPES: Readonly<Record<number, GeneralName['type']>> = { [DNS_NAME]: 'DNS', [IP_ADDRESS]: 'IP' }

/** Throws RangeError if the certificate, or an extension that is decoded here, is malformed. */
export function readDetails(encoded: Uint8Array): CertificateDetails {
  const [body, algorithm] = partsOf(readAll(encoded)[0])
  const fields = partsOf(body)
  const entries = extensionEntries(fields)
  const decode = <T>(oid: string, read: (value: Der | undefined) => T): T | undefined => {
    const entry = entries.find(([id]) => oidOf(id) === oid)
    if (entry === undefined) return undefined
    // The value is the last field, because the critical flag before it is optional.
    const [value] = readAll(contentOf(entry.at(-1), OCTETS))
    return read(value)
  }
  return {
    isVersion1: fields[0]?.tag !== FIRST,
    signatureAlgorithm: oidOf(partsOf(algorithm)[0]),
    extensions: new Map(entries.map(([id, flag]) => [oidOf(id), isCritical(flag)])),
    keyUsage: decode(EXTENSIONS.keyUsage, firstBits),
    nsCertType: decode(EXTENSIONS.nsCertType, firstBits),
    pathLength: decode(EXTENSIONS.basicConstraints, pathLengthOf),
    names: decode(EXTENSIONS.subjectAltName, (value) => partsOf(value).map(generalName)) ?? [],
    nameConstraints: decode(EXTENSIONS.nameConstraints, nameConstraintsOf),
  }
}

/** The fields of each extension of a certificate. */
function extensionEntries(certificateFields: readonly Der[]): readonly (readonly Der[])[] {
  const taggedList = certificateFields.find(({ tag }) => tag === EXTENSION_LIST)
  if (taggedList === undefined) return []
  const [list] = partsOf(taggedList, EXTENSION_LIST)
  return partsOf(list).map((entry) => partsOf(entry))
}

const isCritical = (flag: Der | undefined): boolean => flag?.tag === BOOLEAN && flag.content[0] !== 0

/** A bit string starts with the number of its unused bits. */
const firstBits = (value: Der | undefined): number => contentOf(value, BIT_STRING)[1] ?? 0

function pathLengthOf(value: Der | undefined): number | undefined {
  const length = partsOf(value).find(({ tag }) => tag === INTEGER)
  return length === undefined ? undefined : integerOf(length)
}

function generalName(element: Der | undefined): GeneralName {
  if (element === undefined) throw new RangeError('missing name')
  return { type: NAME_TYPES[element.tag] ?? 'other', bytes: element.content }
}

function nameConstraintsOf(value: Der | undefined): NameConstraints {
  const subtrees = (tag: number): readonly GeneralName[] =>
    partsOf(value)
      .filter((list) => list.tag === tag)
      .flatMap((list) => partsOf(list, tag))
      .map((subtree) => generalName(partsOf(subtree)[0]))
  return { permitted: subtrees(FIRST), excluded: subtrees(EXCLUDED) }
}
