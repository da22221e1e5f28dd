/* health certs on files that are passed directly, and its agreement with lint and the preflight. */

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:tls'
import { afterAll, describe, expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { storesOf } from '../../../src/config/files/member-store.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { judgeStoresOnDisk } from '../../../src/ensemble/network/quorum-tls.ts'
import { timeoutOf } from '../../../src/ensemble/security/next-start.ts'
import { readStores } from '../../../src/ensemble/security/stores.ts'
import { checkStores } from '../../../src/operations/config/check-stores.ts'
import { checkCertificates } from '../../../src/operations/health/certs/check.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import {
  authority,
  CHAIN_CASES,
  INTERMEDIATE,
  Issuer,
  LEAF,
  leaf,
  OTHER_CA,
  ROOT_CA,
} from '../../helpers/certificates/chains.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const issuer = new Issuer()
afterAll(() => issuer[Symbol.dispose]())

const DAY = 86_400_000
const { signal } = new AbortController()
const root = issuer.write('root.crt', issuer.pem(ROOT_CA))

async function check(files: readonly string[], more = {}) {
  const result = await checkCertificates({
    live: files.length === 0 ? await findTarget(more) : null,
    credentials: more,
    files,
    quorumTls: false,
    warnMs: 30 * DAY,
    criticalMs: 7 * DAY,
    signal,
    ...more,
  })
  return { ...result, codes: result.findings.map(({ code, severity }) => `${code} ${severity}`) }
}

describe('a file', () => {
  const soon = { ...LEAF, expired: true }
  const pkcs12 = (pem: string): string => {
    issuer.openssl(
      'pkcs12',
      '-export',
      '-in',
      issuer.write('source', pem),
      '-passout',
      'pass:secret',
      '-out',
      'store.p12',
    )
    return `${issuer.directory}/store.p12`
  }

  test.each([
    ['PEM', () => issuer.write('tls.crt', issuer.pem(soon, INTERMEDIATE))],
    ['PEM', () => issuer.write('zoo.cfg', issuer.keyStore(soon))],
    ['PEM', () => issuer.write('bundle', issuer.pem(OTHER_CA, { ...ROOT_CA, expired: true }))],
    ['DER', () => issuer.write('tls.cer', new X509Certificate(issuer.pem(soon)).raw)],
    ['PKCS12', () => pkcs12(issuer.keyStore(soon, INTERMEDIATE))],
  ])('of type %s with one day left is critical', async (kind, file) => {
    const { codes, ...result } = await check([file()], { storePasswordFile: issuer.write('password', 'secret\n') })
    expect(result).toMatchObject({ status: 'critical', stores: [{ kind }] })
    expect(codes.filter((code) => code !== 'certs.no-ca info')).toEqual(['certs.expires error'])
  })

  test.each([
    [[LEAF, INTERMEDIATE], {}, 'ok', ['certs.no-ca info']],
    [[LEAF, INTERMEDIATE], { tlsCa: root, tlsServername: 'localhost' }, 'ok', []],
    [[LEAF], { tlsCa: root }, 'critical', ['certs.untrusted error']],
    [[LEAF, INTERMEDIATE], { tlsCa: root, tlsServername: 'zk2' }, 'critical', ['certs.host error']],
    [[leaf(ROOT_CA, 'extendedKeyUsage=clientAuth')], { tlsCa: root }, 'ok', ['certs.usage info']],
    [[leaf(ROOT_CA, 'extendedKeyUsage=codeSigning')], { tlsCa: root }, 'critical', ['certs.usage error']],
    [
      [LEAF, authority(ROOT_CA, 'nameConstraints=permitted;email:a')],
      { tlsCa: root },
      'unknown',
      ['certs.not-checked info'],
    ],
  ])('is verified against the flags (%#)', async (chain, flags, status, codes) => {
    expect(await check([issuer.write('chain.crt', issuer.pem(...chain))], flags)).toMatchObject({ status, codes })
  })

  test('without its password is unknown, and with a wrong one critical', async () => {
    const store = pkcs12(issuer.keyStore(LEAF))
    expect(await check([store, root])).toMatchObject({ status: 'unknown', codes: ['certs.not-checked info'] })
    const storePasswordFile = issuer.write('password', 'mistake')
    expect(await check([store], { storePasswordFile })).toMatchObject({ codes: ['certs.store error'] })
  })

  test.each([
    ['empty', () => ''],
    ['text', () => 'hello world\nname=value\n'],
    ['text that starts like DER', () => '0123456789'],
    ['a key', () => readFileSync(issuer.keyFile(LEAF))],
    ['a request', () => issuer.openssl('req', '-new', '-key', issuer.keyFile(LEAF), '-subj', '/CN=zk1')],
    ['half a DER certificate', () => new X509Certificate(issuer.pem(LEAF)).raw.subarray(0, 200)],
  ])('that is %s is rejected', async (_name, content) => {
    await expect(check([issuer.write('input', content())])).rejects.toMatchObject({ code: 'input.unrecognized' })
  })

  test('UNKNOWN does not exit with 0', { tags: ['slow'] }, async () => {
    for (const [file, exitCode] of [
      [pkcs12(issuer.keyStore(LEAF)), 1],
      [issuer.write('plain.cfg', 'clientPort=2181\n'), 4],
    ] as const) {
      const result = await zkopsInProcess(['health', 'certs', file, '--json'])
      expect([JSON.parse(result.stdout).status, result.exitCode]).toEqual(['unknown', exitCode])
      await expectValid('health-certs', JSON.parse(result.stdout))
    }
  })
})

test.each([
  [[INTERMEDIATE], []],
  [[], ['certs.rejected error']],
])('a refused client certificate is an error, on a mock of a client port (%#)', async (issuers, codes) => {
  const own = issuer.keyStore(LEAF, INTERMEDIATE)
  const options = { key: own, cert: own, ca: issuer.pem(ROOT_CA), requestCert: true, rejectUnauthorized: false }
  // The query for the other members gets no answer.
  const server = createServer(options, (socket) => socket.on('error', () => {}).once('data', () => socket.end()))
  server.on('connection', (socket) => {
    server.once('secureConnection', ({ authorized }) => authorized || socket.resetAndDestroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = issuer.write('client.pem', issuer.keyStore(LEAF, ...issuers))
  const connect = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const flags = { connect, tlsCa: root, tlsCert: client, tlsKey: client, timeoutMs: 30_000 }
  expect((await check([], flags).finally(() => server.close())).codes).toEqual(codes)
})

function member(id: number, keyStore: string, trustStore: string, ...more: readonly string[]) {
  mkdirSync(`${issuer.directory}/${id}`, { recursive: true })
  issuer.write(`${id}/myid`, String(id))
  const lines = [
    `dataDir=${issuer.directory}/${id}\nsslQuorum=true\nserver.1=127.0.0.1:2881:3881\nserver.2=127.0.0.1:2882:3882`,
    `ssl.quorum.keyStore.location=${issuer.write(`${id}/key.pem`, keyStore)}`,
    `ssl.quorum.trustStore.location=${issuer.write(`${id}/trust.pem`, trustStore)}`,
  ]
  return loadMember(issuer.write(`${id}/zoo.cfg`, [...lines, ...more].join('\n'))).member
}

test.for(
  sampled(
    CHAIN_CASES.filter(([name]) => !/expired|pinned/.test(name)),
    5,
  ),
)(
  'lint, health certs and the preflight agree on %s',
  { tags: ['slow'] },
  async ([, [own, ...issuers], trusted, answer, why = '']) => {
    const anchors = issuer.pem(...trusted, { ...OTHER_CA, name: 'peers' })
    const sound = issuer.keyStore(leaf({ ...OTHER_CA, name: 'peers' }))
    const configs = [member(1, issuer.keyStore(own, ...issuers), anchors), member(2, sound, anchors)]
    const release = releaseOf('3.9.7')
    const members = configs.map((config, i) => ({ id: i + 1, config, release, election: null, executor: null }))
    const { faults, unchecked } = await judgeStoresOnDisk(members, signal)
    const { findings, status } = await check(configs.map(({ file }) => file))
    const reports = [
      [...faults.map(({ message }) => message), ...unchecked.values()],
      findings.map(({ message }) => message),
      checkStores(configs, release).map(({ message }) => message),
    ]
    const expected = answer === 'yes' ? [] : expect.arrayContaining([expect.stringContaining(why)])
    expect(reports.slice(1)).toEqual([expected, expected])
    expect([faults.length > 0, reports[0].length > 0]).toEqual([answer === 'no', answer !== 'yes'])
    expect(status).toBe({ yes: 'ok', no: 'critical', unknown: 'unknown' }[answer])
  },
)

test('a store or password file that the server may not read is a failure, however its content is', () => {
  const passwordPath = `ssl.quorum.trustStore.passwordPath=${issuer.write('empty', '')}`
  const config = member(1, issuer.keyStore(LEAF), issuer.pem(ROOT_CA), passwordPath)
  const access = (path: string) => ({ answer: path.endsWith('trust.pem') ? 'yes' : 'no', why: 'mode 600' }) as const
  expect(storesOf(config, undefined, access).map(({ verdict }) => verdict)).toMatchObject([
    { answer: 'no', why: expect.stringMatching(/cannot read .*key.pem: mode 600/) },
    { answer: 'no', why: expect.stringMatching(/cannot read .*empty: mode 600/) },
  ])
})

test.each([
  ['server.timeout', 'no'],
  ['stopped.command', undefined],
] as const)('a read that fails with %s gives its reason, on a mock of a host', async (code, refusal) => {
  const error = new ZkopsError('stopped.command', 'the reason', { cause: new ZkopsError(code, 'the reason') })
  const host = { run: () => Promise.reject(error), read: () => Promise.reject(error) }
  const stores = await readStores(member(1, '', ''), undefined, host)
  expect(stores[0].verdict).toMatchObject({ answer: 'unknown', why: expect.stringContaining('the reason') })
  expect(timeoutOf(1, stores, 'quorum-tls')?.answer).toBe(refusal)
})
