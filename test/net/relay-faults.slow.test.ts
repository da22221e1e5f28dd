/* A fault of the route is never a fact about the server. The scripts are real, and the servers are mocks. */
import { once } from 'node:events'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { createServer as createTlsServer } from 'node:tls'
import { describe, expect, onTestFinished, test } from 'vitest'
import { inventoryEnsemble } from '../../src/config/inventory/inventory.ts'
import { routesOf } from '../../src/ensemble/routes.ts'
import { nextStartOf } from '../../src/hosts/survey/next-start.ts'
import { surveyHost, surveyOrFailure } from '../../src/hosts/survey/survey.ts'
import { exchange, StalledError } from '../../src/net/exchange.ts'
import { RelayError } from '../../src/net/transport.ts'
import { findProgram } from '../../src/sandbox/programs.ts'
import { createCertificates } from '../helpers/certificates/client-tls.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { faultyExec, routeFaults } from '../helpers/mocks/route-faults.ts'
import { createPathDirectory, shouldTestWith } from '../helpers/programs/required.ts'

const HOST = 'localhost'
const REPLY = Array.from({ length: 40 }, (_, i) => ` /192.0.2.${i}:4000[1](queued=0)\n`).join('')
const FAULTS = ['exit0', 'exit1', 'close', 'stall', 'freeze', 'pause:2500']

async function listen(server: Server): Promise<number> {
  server.on('connection', (socket) => socket.on('error', () => {}))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Like a real server, it waits for all four letters. */
function reply(socket): void {
  let request = ''
  socket.on('error', () => {}).on('data', (bytes) => (request += bytes) === 'cons' && socket.end(REPLY))
}

/** The prefix of an `exec` into an image that has this program to connect with. */
function imageWith(program: string): string {
  if (program === 'bash') return ''
  const path = createPathDirectory(join(scratchDirectory(), 'bin'), ['sh', 'cat', 'dd', 'sleep', 'tee', 'wc'])
  symlinkSync(findProgram(program)!, join(path, 'nc'))
  return `env PATH=${path} `
}

/** Returns the response, or the error. */
function query(exec: string, endpoint: object) {
  const { servers } = inventoryEnsemble('prod', { servers: [{ id: 1, host: HOST }], exec, via: 'exec' })
  const routes = routesOf({ ensemble: 'prod', servers, timeoutMs: 5000 })
  return exchange({ host: HOST, ...endpoint }, 'cons', 'cons', { routes, timeoutMs: 2000 }).then(
    String,
    (error) => error,
  )
}

async function inBatches<T, R>(items: readonly T[], run: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (let i = 0; i < items.length; i += 18) results.push(...(await Promise.all(items.slice(i, i + 18).map(run))))
  return results
}

const PROGRAMS = ['bash', ...['busybox', 'nc.openbsd'].filter(shouldTestWith)]
const TRANSPORTS = PROGRAMS.flatMap((program) => ['plaintext', 'TLS'].map((protocol) => [program, protocol]))

describe('through an exec that is cut off or stalls', { timeout: 600_000 }, () => {
  // Only nc carries TLS differently from a plaintext request.
  test.each(FULL ? TRANSPORTS : [TRANSPORTS[0], TRANSPORTS.at(-1)])(
    'a response is complete or unknown (%s, %s)',
    async (program, protocol) => {
      const certificates = protocol === 'TLS' ? await createCertificates(scratchDirectory()) : undefined
      const pem = certificates && readFileSync(certificates.server)
      const port = await listen(pem ? createTlsServer({ key: pem, cert: pem }, reply) : createServer(reply))
      const endpoint = { port, tls: certificates && { ca: readFileSync(certificates.ca) } }
      const image = imageWith(program)
      const sizes = pem ? { stdout: 4500, stdin: 600, stderr: 100 } : { stdout: 1300, stdin: 80, stderr: 100 }
      const faults = routeFaults(FULL ? 72 : 12, FAULTS, sizes)
      const results = await inBatches(faults, ({ exec }) => query(`${image}${exec}`, endpoint))
      const wrong = results.flatMap((result, i) =>
        result === REPLY || result instanceof RelayError ? [] : [`${faults[i].label}: ${result}`],
      )
      expect(wrong).toEqual([])
      expect(results.filter((result) => result instanceof RelayError).length).toBeGreaterThan(faults.length / 3)
      expect(await query(`${image}${faultyExec('stdout', 'exit0', 1 << 20)}`, endpoint)).toBe(REPLY)
    },
  )

  test('a response whose end is reported late is not blamed on the server', async () => {
    const port = await listen(createServer(reply))
    // The offset is within the report that the connection has closed.
    const result = await query(faultyExec('stderr', 'pause:2500', 70), { port })
    expect(result === REPLY || result instanceof RelayError, String(result)).toBe(true)
  })

  test('a silent server is still blamed if the relay answers', async () => {
    const port = await listen(createServer({ allowHalfOpen: true }, (socket) => socket.resume().unref()))
    const results = await Promise.all(PROGRAMS.map((program) => query(`${imageWith(program)}sh -c`, { port })))
    for (const result of results) expect(result).toBeInstanceOf(StalledError)
  })

  test('a survey has whole files, and zoo.cfg only with its dynamic file', async () => {
    const root = scratchDirectory()
    const config = join(root, 'zoo.cfg')
    mkdirSync(join(root, 'data/version-2'), { recursive: true })
    writeFileSync(config, `${'# padding\n'.repeat(100)}dataDir=${root}/data\ndynamicConfigFile=${config}.dynamic\n`)
    writeFileSync(`${config}.dynamic`, [1, 2, 3].map((id) => `server.${id}=${'zk'.repeat(150)}:2888:3888\n`).join(''))
    writeFileSync(join(root, 'data/myid'), `1${' '.repeat(300)}\n`)
    const survey = (exec: string, diagnosis: boolean, timeoutMs = 60_000) => {
      const executor = { id: 1, host: HOST, zone: null, dataDir: null, dataLogDir: null, config, exec }
      return surveyHost(executor, { signal: new AbortController().signal, diagnosis, timeoutMs })
    }
    const { files } = (await survey('sh -c', true)).survey!
    const faults = routeFaults(FULL ? 120 : 12, ['exit0', 'exit1', 'close', 'stall'], { stdout: 4000 })
    await inBatches(faults, async ({ exec, label }) => {
      const [partial, strict] = await Promise.all([survey(exec, true, 8000), survey(exec, false, 8000)])
      const seen = partial.survey?.files ?? {}
      expect(files, label).toMatchObject(seen)
      expect('dynamic' in seen, label).toBe('config' in seen)
      if (strict.failure === undefined) return expect(strict.survey!.files, label).toEqual(files)
      expect(strict.survey, label).toBeUndefined()
      expect(nextStartOf(1, surveyOrFailure(strict)), label).toBe(strict.failure.message)
    })
  })
})
