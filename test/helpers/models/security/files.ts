/* Writes the files of a combination. */
import { createPrivateKey, generateKeyPairSync } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runOpenssl } from '../../certificates/openssl.ts'
import { CA_CONFIG } from '../../certificates/quorum-tls.ts'
import { type Combination, SOUND } from './combination.ts'

const EXTENSIONS = { PEM: 'pem', JKS: 'jks', PKCS12: 'p12', openssl: 'p12' }

export class CombinationFiles {
  /** The lines for SecurityOracle that create the JKS and PKCS12 stores. */
  readonly conversions: string[] = []
  private readonly cache = new Map<string, string>()
  private readonly root: string
  private count = 0

  constructor(root: string) {
    this.root = root
    this.put('config', CA_CONFIG)
    this.put('index', '')
  }

  /** Returns the directory with the members 1 and 2. */
  write(given: Combination): string {
    const directory = join(this.root, `case-${this.count++}`)
    const prefix = given.kind === 'client TLS' ? 'ssl.' : 'ssl.quorum.'
    for (const [id, own] of [
      [1, given],
      [2, SOUND],
    ] as const) {
      const member = join(directory, String(id))
      mkdirSync(member, { recursive: true })
      const pinned = id === 2 && given.issuer === 'self' ? this.leaf(given) : ''
      const stores = given.kind.endsWith('TLS')
        ? [...this.keyStore(member, own), ...this.trustStore(member, own, pinned)]
        : []
      const setting = given.kind === 'client TLS' ? 'hostnameVerification=false' : given.setting
      const lines = [
        `dataDir=${member}\ninitLimit=10\nsyncLimit=5\nclientPort=218${id}`,
        ...[1, 2].map((peer) => `server.${peer}=${given.host}:288${peer}:388${peer}`),
        SWITCHES[given.kind],
        given.fips && `fips-mode=${given.fips}`,
        ...[...stores, setting].filter(Boolean).map((line) => prefix + line),
      ]
      writeFileSync(`${member}/zoo.cfg`, `${lines.join('\n')}\n`)
      writeFileSync(`${member}/myid`, `${id}\n`)
      writeFileSync(`${member}/jaas.conf`, jaasText(given.kind.endsWith('login') ? own.jaas : 'sound'))
      writeFileSync(`${member}/java.env`, `SERVER_JVMFLAGS="-Djava.security.auth.login.config=${member}/jaas.conf"\n`)
    }
    return directory
  }

  private keyStore(member: string, given: Combination): string[] {
    const { keyStore, keyFormat, password, naming, issuer, algorithm } = given
    const extension = { extension: EXTENSIONS[keyStore], 'named .jks': 'jks', 'named .pem': 'pem' }[naming] ?? 'store'
    const file = `${member}/key.${extension}`
    const chain = this.leaf(given) + (issuer === 'intermediate' ? this.authority(issuer) : '')
    const source = `${member}/key.source`
    writeFileSync(source, (keyFormat === 'no key' && keyStore !== 'openssl' ? '' : this.key(algorithm)) + chain)
    const keyPassword = password === 'other for the key' && keyStore === 'JKS' ? 'another' : 'secret'
    if (keyStore === 'PEM') writeFileSync(file, this.pem(given, chain))
    else if (keyStore === 'openssl') this.openssl('pkcs12 -export -passout pass:secret -in', source, '-out', file)
    else this.conversions.push(['store', source, file, keyStore, 'secret', keyPassword].join('\t'))
    const right = keyStore !== 'PEM' || keyFormat.startsWith('PBE') ? 'secret' : ''
    writeFileSync(`${member}/password`, `${right}${password === 'file with CRLF' ? '\r' : ''}\n`)
    return [
      `keyStore.location=${file}`,
      naming === 'type' ? `keyStore.type=${keyStore === 'openssl' ? 'pkcs12' : keyStore}` : '',
      password.startsWith('file')
        ? `keyStore.passwordPath=${member}/password`
        : `keyStore.password=${{ wrong: 'mistake', unset: '' }[password] ?? right}`,
    ]
  }

  private pem({ keyFormat, algorithm }: Combination, chain: string): string {
    const key = this.key(algorithm)
    const encrypted = (cipher: string) =>
      this.openssl(`pkcs8 -topk8 ${cipher} -passout pass:secret -in ${algorithm}.key`)
    return {
      pkcs8: () => key + chain,
      traditional: () =>
        createPrivateKey(key).export({ format: 'pem', type: algorithm === 'rsa' ? 'pkcs1' : 'sec1' }) + chain,
      'PBE-SHA1-3DES': () => encrypted('-v1 PBE-SHA1-3DES') + chain,
      PBES2: () => encrypted('-v2 aes-256-cbc') + chain,
      'other key': () => this.key('other') + chain,
      'no key': () => chain,
      'key last': () => chain + key,
      'issuer first': () => key + this.authority('ca') + chain,
      CRLF: () => (key + chain).replaceAll('\n', '\r\n'),
    }[keyFormat]()
  }

  private trustStore(member: string, { trustStore, trust }: Combination, pinned: string): string[] {
    const names = trust === 'wrong password' ? ['ca'] : trust.split(' ')
    const file = `${member}/trust.${EXTENSIONS[trustStore]}`
    writeFileSync(`${member}/trust.pem`, names.map((name) => this.authority(name)).join('') + pinned)
    if (trustStore !== 'PEM')
      this.conversions.push(['store', `${member}/trust.pem`, file, trustStore, 'secret', ''].join('\t'))
    return [`trustStore.location=${file}`, `trustStore.password=${trust === 'wrong password' ? 'mistake' : 'secret'}`]
  }

  private leaf({ algorithm, names, usage, issuer }: Combination): string {
    const signer = issuer === 'expired' ? 'ca' : issuer.split(' ')[0]!
    const extensions = `basicConstraints=CA:FALSE\n${names && `subjectAltName=${names}`}\n${usage}`
    return this.issue(
      algorithm,
      'localhost',
      signer,
      extensions,
      issuer === 'expired' ? '-enddate 20210101000000Z' : undefined,
    )
  }

  /** The renewed CA has the subject of the first one, and another key. */
  private authority(name: string): string {
    return this.issue(
      name,
      name === 'renewed' ? 'ca' : name,
      name === 'intermediate' ? 'ca' : 'self',
      'basicConstraints=CA:TRUE',
    )
  }

  private issue(key: string, subject: string, signer: string, extensions: string, end = '-days 400'): string {
    return this.cache.getOrInsertComputed([key, signer, extensions, end].join(), () => {
      this.key(key)
      if (signer !== 'self') this.put('signer.pem', this.authority(signer))
      const by = signer === 'self' ? `-selfsign -keyfile ${key}.key` : `-cert signer.pem -keyfile ${signer}.key`
      this.put('extensions', `${extensions}\n`)
      this.openssl(`req -new -key ${key}.key -subj /CN=${subject} -out request`)
      return this.openssl(
        `ca -batch -notext -config config ${by} -startdate 20200101000000Z ${end} -extfile extensions -in request`,
      )
    })
  }

  private key(name: string): string {
    return this.cache.getOrInsertComputed(name, () => {
      const pair =
        name === 'rsa'
          ? generateKeyPairSync('rsa', { modulusLength: 2048 })
          : generateKeyPairSync('ec', { namedCurve: 'P-256' })
      return this.put(`${name}.key`, String(pair.privateKey.export({ format: 'pem', type: 'pkcs8' })))
    })
  }

  private put(name: string, text: string): string {
    writeFileSync(join(this.root, name), text)
    return text
  }

  private openssl(args: string, ...more: string[]): string {
    return runOpenssl([...args.split(' '), ...more], this.root)
  }
}

const SWITCHES = {
  'quorum TLS': 'sslQuorum=true',
  'client TLS':
    'secureClientPort=2281\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\nauthProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider',
  'quorum login':
    'quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true',
  'client login': 'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
}

function jaasText(variant: Combination['jaas']): string {
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
  const text = `Server { ${module} user_app="secret"; };
QuorumServer { ${module} user_peer="secret"; };
QuorumLearner { ${module} username="peer" password="secret"; };
`
  return {
    sound: text,
    comments: `// Logins\n/* of the servers */\n${text}`,
    unquoted: text.replaceAll('"', ''),
    'no section': text.replaceAll('Server {', 'Other {'),
    'no user': text.replaceAll('user_', 'name_'),
    'other password': text.replace('password="secret"', 'password="another"'),
    'no semicolon': text.replace('; }', ' }'),
    'hash comment': `# Logins\n${text}`,
    'single quotes': text.replaceAll('"', "'"),
    number: text.replace('user_app', 'user_other=1234 user_app'),
  }[variant]
}
