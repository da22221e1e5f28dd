/* Certificate chains with any extensions, and the cases on which zkops and Java must agree. */
import { spawnSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runOpenssl } from './openssl.ts'

export interface Spec {
  readonly name: string
  /** The name of its key. Default: `name`. Keys whose names start with `rsa` have the size that follows. */
  readonly key?: string
  /** Default: itself. */
  readonly issuer?: Spec
  /** Lines of an OpenSSL extension section. Null gives a certificate of version 1. */
  readonly extensions: readonly string[] | null
  /** It has expired at `JUDGED_AT`. */
  readonly expired?: boolean
  readonly digest?: string
}

export const JUDGED_AT = Date.now() + 10 * 86_400_000

/** Since OpenSSL 3.2, only this flag gives a certificate of version 1. Earlier releases do not have it. */
function hasVersion1Flag(): boolean {
  const { stdout, stderr } = spawnSync('openssl', ['req', '-help'], { encoding: 'utf8' })
  return (stdout + stderr).includes('-x509v1')
}

export class Issuer implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'zkops-chains-'))
  private readonly certificates = new Map<string, string>()

  /** The certificates in PEM format. */
  pem(...specs: readonly Spec[]): string {
    return specs
      .map((spec) => this.certificates.getOrInsertComputed(JSON.stringify(spec), () => this.issue(spec)))
      .join('')
  }

  /** The text of a PEM key store. */
  keyStore(own: Spec, ...issuers: readonly Spec[]): string {
    return readFileSync(this.keyFile(own), 'utf8') + this.pem(own, ...issuers)
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true })
  }

  keyFile({ name, key = name }: Spec): string {
    const file = join(this.directory, `${key}.key`)
    if (existsSync(file)) return file
    const { privateKey } = key.startsWith('rsa')
      ? generateKeyPairSync('rsa', { modulusLength: Number(key.slice(3)) })
      : generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(file, privateKey.export({ format: 'pem', type: 'pkcs8' }))
    return file
  }

  /** Returns the path. */
  write(name: string, content: string | Uint8Array): string {
    writeFileSync(join(this.directory, name), content)
    return join(this.directory, name)
  }

  openssl(...args: readonly string[]): string {
    return runOpenssl(args, this.directory)
  }

  private issue(spec: Spec): string {
    const { name, issuer, extensions, expired, digest = 'sha256' } = spec
    const signer = issuer && ['-CA', this.write('signer.pem', this.pem(issuer)), '-CAkey', this.keyFile(issuer)]
    const section = extensions && ['-extfile', this.write('extensions', `${extensions.join('\n')}\n`)]
    const own = ['-key', this.keyFile(spec), '-subj', `/CN=${name}`]
    const options = ['-days', expired ? '1' : '400', `-${digest}`, ...(section ?? [])]
    if (extensions === null && hasVersion1Flag()) {
      return this.openssl('req', '-new', '-x509v1', '-config', '/dev/null', ...own, ...(signer ?? []), ...options)
    }
    this.openssl('req', '-new', ...own, '-out', 'request')
    return this.openssl('x509', '-req', '-in', 'request', ...(signer ?? own.slice(0, 2)), ...options)
  }
}

const CA = 'basicConstraints=critical,CA:TRUE'
const NO_IDS = ['subjectKeyIdentifier=none', 'authorityKeyIdentifier=none']
const NAMES = 'subjectAltName=DNS:localhost,DNS:zk1.example.org,IP:127.0.0.1'

export const ROOT_CA: Spec = { name: 'root', extensions: [CA] }
export const OTHER_CA: Spec = { name: 'other', extensions: [CA] }
export const authority = (issuer: Spec, ...more: string[]): Spec => ({
  name: 'Issuing CA',
  issuer,
  extensions: [CA, ...more],
})
export const leaf = (issuer: Spec, ...more: string[]): Spec => ({ name: 'zk1', issuer, extensions: [NAMES, ...more] })
export const INTERMEDIATE = authority(ROOT_CA)
export const LEAF = leaf(INTERMEDIATE)

/** The certificate, followed by its issuers up to the root, which is omitted. */
const chainOf = (spec: Spec): Spec[] => (spec.issuer === undefined ? [] : [spec, ...chainOf(spec.issuer)])
const under = (issuer: Spec, ...more: string[]): Spec[] => chainOf(leaf(issuer, ...more))
const constrained = (constraints: string): Spec[] =>
  under(authority(ROOT_CA, `nameConstraints=critical,${constraints}`))
const withRoot = (root: Spec): [Spec[], Spec[]] => [under(authority(root)), [root]]
const second = (issuer: Spec): Spec => ({ ...authority(issuer), name: 'Second CA' })

const BARE = authority(ROOT_CA, ...NO_IDS)
const BARE_LEAF = leaf(BARE, ...NO_IDS)
const OUTDATED: Spec = { ...BARE, key: 'outdated' }
const EXPIRED: Spec = { ...INTERMEDIATE, expired: true }
const LAST_CA: Spec = { ...INTERMEDIATE, extensions: [`${CA},pathlen:0`] }
const RSA_ROOT: Spec = { ...ROOT_CA, key: 'rsa2048' }
const PINNED: Spec = { name: 'zk1', extensions: [NAMES, '1.2.3.4=critical,ASN1:NULL'], expired: true }
const ROOTS = [ROOT_CA]

/** The name, the chain, the trusted certificates, and the answer with a part of its reason. */
export const CHAIN_CASES: readonly (readonly [string, Spec[], Spec[], 'yes' | 'no' | 'unknown', string?])[] = [
  ['a complete chain', [LEAF, INTERMEDIATE], ROOTS, 'yes'],
  ['a chain with its root', [LEAF, INTERMEDIATE, ROOT_CA], ROOTS, 'yes'],
  ['a chain out of order', [LEAF, ROOT_CA, OTHER_CA, INTERMEDIATE], ROOTS, 'yes'],
  ['a trusted intermediate', [LEAF], [INTERMEDIATE], 'yes'],
  ['a pinned certificate with faults', [PINNED], [PINNED], 'yes'],
  ['no intermediate', [LEAF], ROOTS, 'no', 'CN=Issuing CA is not trusted'],
  ['another root', [LEAF, INTERMEDIATE], [OTHER_CA], 'no', 'CN=root is not trusted'],
  [
    'a root with another key',
    [LEAF, INTERMEDIATE],
    [{ ...ROOT_CA, key: 'new' }],
    'no',
    'another certificate of that name',
  ],
  ['an outdated intermediate', [BARE_LEAF, OUTDATED], ROOTS, 'no', 'did not sign CN=zk1'],
  [
    'an outdated intermediate with key identifiers',
    [LEAF, { ...INTERMEDIATE, key: 'outdated' }],
    ROOTS,
    'no',
    'did not sign',
  ],
  ['an outdated intermediate, and the right one trusted', [BARE_LEAF, OUTDATED], [ROOT_CA, BARE], 'no', 'did not sign'],
  ['an outdated intermediate before the right one', [BARE_LEAF, OUTDATED, BARE], ROOTS, 'yes'],
  ['an expired intermediate', [LEAF, EXPIRED], ROOTS, 'no', 'expired on'],
  ['an expired intermediate before its renewal', [LEAF, EXPIRED, INTERMEDIATE], ROOTS, 'yes'],
  ['an expired intermediate whose renewal is trusted', [LEAF, EXPIRED], [INTERMEDIATE], 'yes'],
  ['an expired root', ...withRoot({ ...ROOT_CA, expired: true }), 'yes'],
  ['a root of version 1', ...withRoot({ ...ROOT_CA, extensions: null }), 'yes'],
  ['a root that is no CA', ...withRoot({ ...ROOT_CA, extensions: ['basicConstraints=CA:FALSE'] }), 'no', 'not a CA'],
  ['a root with pathlen 0', ...withRoot({ ...ROOT_CA, extensions: [`${CA},pathlen:0`] }), 'yes'],
  [
    'a root with name constraints',
    ...withRoot({ ...ROOT_CA, extensions: [CA, 'nameConstraints=permitted;DNS:other'] }),
    'yes',
  ],
  ['an intermediate that is no CA', under({ ...INTERMEDIATE, extensions: [NAMES] }), ROOTS, 'no', 'not a CA'],
  ['an intermediate of version 1', under({ ...INTERMEDIATE, extensions: null }), ROOTS, 'no', 'not a CA'],
  ['an intermediate without keyCertSign', under(authority(ROOT_CA, 'keyUsage=cRLSign')), ROOTS, 'no', 'not a CA'],
  ['a pathlen that is met', under(LAST_CA), ROOTS, 'yes'],
  ['a pathlen that is exceeded', under(second(LAST_CA)), ROOTS, 'no', 'pathlen:0'],
  ['a critical extension', under(INTERMEDIATE, '1.2.3.4=critical,ASN1:NULL'), ROOTS, 'no', 'extension 1.2.3.4'],
  [
    'a critical extension of a CA',
    under(authority(ROOT_CA, '1.2.3.4=critical,ASN1:NULL')),
    ROOTS,
    'no',
    'has an issuer',
  ],
  ['an extension that is not critical', under(INTERMEDIATE, '1.2.3.4=ASN1:NULL'), ROOTS, 'yes'],
  [
    'critical usages',
    under(INTERMEDIATE, 'extendedKeyUsage=critical,serverAuth,clientAuth', 'keyUsage=critical,digitalSignature'),
    ROOTS,
    'yes',
  ],
  ['nsCertType for servers', under(INTERMEDIATE, 'nsCertType=server'), ROOTS, 'no', 'nsCertType=client'],
  ['nsCertType for both sides', under(INTERMEDIATE, 'nsCertType=server,client'), ROOTS, 'yes'],
  [
    'a critical nsCertType',
    under(INTERMEDIATE, 'nsCertType=critical,server,client'),
    ROOTS,
    'no',
    'critical extension',
  ],
  [
    'permitted names',
    constrained('permitted;DNS:example.org,permitted;DNS:localhost,permitted;IP:127.0.0.0/255.0.0.0'),
    ROOTS,
    'yes',
  ],
  [
    'a name that is not permitted',
    constrained('permitted;DNS:ample.org,permitted;DNS:localhost'),
    ROOTS,
    'no',
    'name constraints',
  ],
  ['an excluded name', constrained('excluded;DNS:EXAMPLE.org'), ROOTS, 'no', 'name constraints'],
  ['an address that is not permitted', constrained('permitted;IP:10.0.0.0/255.0.0.0'), ROOTS, 'no', 'name constraints'],
  ['an excluded address', constrained('excluded;IP:127.0.0.0/255.255.255.0'), ROOTS, 'no', 'name constraints'],
  [
    'excluded IPv6 addresses',
    constrained('excluded;IP:0:0:0:0:0:0:0:0/0:0:0:0:0:0:0:0'),
    ROOTS,
    'unknown',
    'does not evaluate',
  ],
  [
    'an expired root and a chain out of order',
    [LEAF, OTHER_CA, INTERMEDIATE],
    [{ ...ROOT_CA, expired: true }],
    'unknown',
    'out of order',
  ],
  ['a constraint with a leading dot', constrained('permitted;DNS:.example.org'), ROOTS, 'unknown', 'does not evaluate'],
  ['a constraint on mail addresses', constrained('permitted;email:example.org'), ROOTS, 'unknown', 'does not evaluate'],
  [
    'a required policy',
    under(authority(ROOT_CA, 'policyConstraints=requireExplicitPolicy:0')),
    ROOTS,
    'unknown',
    'policy',
  ],
  ['an MD5 signature', [{ ...leaf(RSA_ROOT), digest: 'md5' }], [RSA_ROOT], 'no', 'MD5'],
  ['a short key of a CA', under({ ...INTERMEDIATE, key: 'rsa512' }), ROOTS, 'no', '512 bits'],
]

const CA_VARIANTS = [
  ['keyUsage=keyCertSign'],
  ['keyUsage=cRLSign'],
  ['nameConstraints=permitted;DNS:example.org'],
  ['nameConstraints=permitted;DNS:org,permitted;DNS:localhost'],
  ['nameConstraints=excluded;IP:10.0.0.0/255.0.0.0'],
  ['1.2.3.4=critical,ASN1:NULL'],
  ['certificatePolicies=1.2.3.4'],
]

/** A hierarchy with rare faults, whose chain and trust store have omitted, outdated and reordered certificates. */
export function randomCase(random: () => number): readonly [chain: Spec[], trusted: Spec[]] {
  const pick = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)]!
  const rarely = (rate = 0.15): boolean => random() < rate
  const ids = rarely(0.5) ? NO_IDS : []
  const authorities: Spec[] = []
  for (const name of ['root', 'Issuing CA', 'Second CA'].slice(0, pick([1, 2, 2, 3, 3]))) {
    const limit = rarely(0.3) ? `,pathlen:${pick([0, 1])}` : ''
    const extensions = [CA + limit, ...ids, ...(rarely(0.3) ? pick(CA_VARIANTS) : [])]
    authorities.unshift({ name, issuer: authorities[0], extensions, expired: rarely(0.1) })
  }
  const variants = (spec: Spec): Spec[] => {
    const other = pick([
      { ...spec, key: 'outdated' },
      { ...spec, expired: !spec.expired },
    ])
    return rarely(0.3) ? pick([[], [other], [other, spec], [spec, other]]) : [spec]
  }
  const issuers = (rarely(0.5) ? authorities : authorities.slice(0, -1)).flatMap(variants)
  const trusted = authorities.filter(({ issuer }) => issuer === undefined || rarely()).flatMap(variants)
  return [
    [leaf(authorities[0]!, ...ids), ...(rarely() ? issuers.toReversed() : issuers)],
    [...trusted, OTHER_CA],
  ]
}
