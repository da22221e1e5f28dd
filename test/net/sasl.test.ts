import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { DEFAULT_SASL, type SaslSettings } from '../../src/config/client/settings.ts'
import { saslMechanism } from '../../src/ensemble/sasl-login.ts'
import { digestMd5 } from '../../src/net/client/sasl/digest-md5.ts'
import type { SaslExchange } from '../../src/net/client/types.ts'
import { keytabLogin, krb5Config, REALM, startKdc } from '../helpers/programs/kdc.ts'
import { testWith } from '../helpers/programs/required.ts'
import { scratch } from '../helpers/servers/secured-ensemble.ts'

describe('DIGEST-MD5, against an exchange with a real server', () => {
  const CHALLENGE =
    'realm="zk-sasl-md5",nonce="mBpQ0nxWoJH6irufJlQ7oo9w3M1zlZ5zOx9+0rzR",charset=utf-8,algorithm=md5-sess'
  async function begin(): Promise<SaslExchange> {
    const exchange = await digestMd5({ user: 'ops', password: 'sasl-pw-5520' }, () => '417affa29bfaae13b943a312').start(
      'zk1',
    )
    expect(await exchange.step(null)).toHaveLength(0)
    return exchange
  }

  test('sends the expected response and accepts the proof', async () => {
    const exchange = await begin()
    expect(String(await exchange.step(Buffer.from(CHALLENGE)))).toContain('response=41f9d3e5ea85d59fbea3c550645780ec')
    expect(exchange.complete).toBe(false)
    expect(await exchange.step(Buffer.from('rspauth=de8b6f40a862fb15613f30b7fe5598f1'))).toBeNull()
    expect(exchange.complete).toBe(true)
  })

  test.each([Buffer.from(`rspauth=${'0'.repeat(32)}`), Buffer.alloc(0), null])(
    'rejects a wrong or missing proof (%#)',
    async (proof) => {
      const exchange = await begin()
      await exchange.step(Buffer.from(CHALLENGE))
      await expect(exchange.step(proof)).rejects.toThrow('did not prove that it knows the password')
      expect(exchange.complete).toBe(false)
    },
  )

  test('recognizes a server without SASL, and an invalid challenge', async () => {
    await expect((await begin()).step(null)).rejects.toThrow('SASL is not enabled')
    await expect((await begin()).step(Buffer.from('realm="a"'))).rejects.toThrow('invalid challenge')
  })
})

testWith('kinit')(
  'Kerberos gets a ticket from a real KDC, or names the cause',
  { tags: ['slow'], timeout: 120_000 },
  async () => {
    const files = scratch()
    await using kdc = await startKdc(join(files.path, 'kdc'))
    kdc.keytab('zookeeper/localhost', 'zookeeper.keytab')
    kdc.keytab('zk/all.example.org', 'shared.keytab')
    const outdated = kdc.keytab('ops', 'outdated.keytab')
    const keytab = kdc.keytab('ops', 'ops.keytab')
    const valid = keytabLogin('Client', 'ops', keytab)
    const start = async (
      jaas: string,
      settings: Partial<SaslSettings> = {},
      timeoutMs = 60_000,
    ): Promise<SaslExchange> => {
      const sasl = {
        ...DEFAULT_SASL,
        krb5Config: kdc.config,
        canonicalize: false,
        ...settings,
        file: files.write('jaas', jaas),
      }
      return (await saslMechanism(sasl, timeoutMs)).start('localhost')
    }
    const cached = (name: string): string =>
      `Client { a.Krb5LoginModule required useTicketCache=true ticketCache="${name}"; };`

    const environment = { ...process.env }
    const shared = { service: 'zk', serviceHost: 'all.example.org', serviceRealm: REALM }
    for (const exchange of [
      await start(valid),
      await start(valid, shared),
      await start(cached(kdc.kinit('ops', keytab))),
    ]) {
      // A GSS token starts with the tag [APPLICATION 0].
      expect((await exchange.step(null))![0]).toBe(0x60)
      await expect(exchange.step(null)).rejects.toThrow('SASL is not enabled')
      await expect(exchange.step(Buffer.from('not a reply'))).rejects.toThrow('did not prove its identity')
    }
    expect({ ...process.env }).toEqual(environment)

    await expect(start(valid, { service: 'zk' })).rejects.toThrow('does not know the service principal zk/localhost')
    await expect(start(keytabLogin('Client', 'ops', outdated))).rejects.toThrow('the KDC rejected the key')
    await expect(start(keytabLogin('Client', 'app', keytab))).rejects.toThrow('has no key for this principal')
    await expect(start(keytabLogin('Client', 'ops', `${keytab}.absent`))).rejects.toThrow(
      /cannot read the keytab.*does not exist/,
    )
    await expect(start(keytabLogin('Client', 'ops', kdc.config))).rejects.toThrow('is not a Kerberos keytab')
    await expect(start(cached(join(files.path, 'absent')))).rejects.toThrow('there is no ticket')

    await using silent = createServer((socket) => socket.resume().on('error', () => {})).listen(0, '127.0.0.1')
    await once(silent, 'listening')
    const config = files.write('silent.conf', krb5Config((silent.address() as AddressInfo).port))
    await expect(start(valid, { krb5Config: config }, 500)).rejects.toThrow('the KDC did not respond in time')
    await kdc[Symbol.asyncDispose]()
    await expect(start(valid)).rejects.toMatchObject({
      code: 'environment.kerberos',
      message: expect.stringContaining('the KDC is unreachable'),
    })
  },
)
