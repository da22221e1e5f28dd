/* The general commands on data that real applications wrote: secrets, decoding, statistics and lint. */
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { expectValid } from '../helpers/assertions/schema.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { recordings } from '../helpers/fixtures/applications.ts'

const RECORDINGS = recordings()
const STORE = '/analytics/store/ZKRMStateRoot'
const META = '/data/hbase-prod/meta-region-server'

/** The paths of the values that contain credentials or keys. */
const SECRETS: Readonly<Record<string, readonly RegExp[]>> = {
  kafka: [/\/config\/users\/trader$/, /\/config\/brokers\/12$/],
  hdfs: [/\/DK_\d+$/, /\/DT_\d+$/],
  yarn: [/\/application_\w+\/\d+$/, /\/DelegationKey_\d+$/, /\/AMRMTokenSecretManagerRoot$/, /\/ProxyCARoot\/ca\w+$/],
}

/** `DIR` in the line stands for the application's data directory. */
function run(application: string, line: string) {
  const { directory } = RECORDINGS[application]!
  return zkopsInProcess(line.split(' ').map((word) => (word.startsWith('DIR') ? join(directory, word.slice(3)) : word)))
}

async function lines(application: string, line: string) {
  const { stdout } = await run(application, `${line} --format jsonl`)
  return stdout
    .trimEnd()
    .split('\n')
    .map((one) => JSON.parse(one))
}

describe.each(Object.entries(SECRETS))('the secrets of %s', (application, patterns) => {
  const secrets = async (): Promise<readonly { path: string; bytes: Buffer }[]> => {
    const nodes = await lines(application, 'snapshot dump DIR --show-secrets')
    return patterns.flatMap((pattern) => {
      const found = nodes.filter(({ path }) => pattern.test(path))
      expect(found, String(pattern)).not.toEqual([])
      return found.map(({ path, data }) => ({ path, bytes: Buffer.from(data.value, data.encoding) }))
    })
  }

  test.each([
    ...['text', 'jsonl', 'csv'].flatMap((format) => [
      `snapshot dump DIR --format ${format}`,
      `log dump DIR --format ${format}`,
      `log dump DIR --decode --format ${format}`,
      `log history / DIR --recursive --format ${format}`,
    ]),
    'snapshot diff DIR/version-2/snapshot.0 DIR',
    'snapshot diff DIR/version-2/snapshot.0 DIR --format jsonl',
  ])('are redacted by %s', { tags: ['slow'] }, async (line) => {
    const [redacted, shown] = [await run(application, line), await run(application, `${line} --show-secrets`)]
    expect(redacted.stdout).not.toBe(shown.stdout)
    for (const { path, bytes } of await secrets()) {
      const starts = (['utf8', 'base64', 'hex'] as const).map((encoding) => bytes.subarray(0, 48).toString(encoding))
      const unique = starts.filter((start) => !start.startsWith('{"version"'))
      for (const text of [...unique, 'stored_key', 'encryptedPassword', 'made-up']) {
        expect(redacted.stdout.includes(text), `${path}: ${text}`).toBe(false)
      }
    }
  })

  test('are refused by snapshot cat', async () => {
    for (const { path } of await secrets()) {
      expect(await run(application, `snapshot cat DIR ${path} --decode`), path).toMatchObject({
        exitCode: 5,
        stdout: '',
      })
    }
  })

  test('are reported by snapshot lint, in one group', { tags: ['slow'] }, async () => {
    const result = JSON.parse((await run(application, 'snapshot lint DIR --json')).stdout)
    await expectValid('snapshot-lint', result)
    const reported = result.findings.filter(({ code }: { code: string }) => code === 'tree.secret-readable')
    expect(reported.map(({ path }: { path: string }) => path).toSorted()).toEqual(
      (await secrets()).map(({ path }) => path).toSorted(),
    )
    const { stdout } = await run(application, 'snapshot lint DIR')
    expect(stdout.match(/tree\.secret-readable/g)).toHaveLength(1)
    for (const { path } of reported) expect(stdout).toContain(`\n  ${path}: `)
    expect(stdout).not.toMatch(/\b1 (znode|log|error|warning)s/)
  })
})

test("log stat does not count Kafka's guards as writes", async () => {
  const epoch = '/streams/prod/controller_epoch'
  const { paths, largest } = JSON.parse((await run('kafka', 'log stat DIR --exact --top 1000 --json')).stdout)
  const changes = await lines('kafka', `log history ${epoch} DIR`)
  expect(changes).toHaveLength(3)
  expect(paths.find(({ path }: { path: string }) => path === epoch).count).toBe(changes.length)
  const guarded = (await lines('kafka', 'log dump DIR')).filter(
    ({ ops }) => ops?.[0].type === 'check' && ops.length === 2,
  )
  expect(guarded.length).toBeGreaterThan(20)
  for (const { zxid, ops } of guarded) {
    expect(largest).toContainEqual(expect.objectContaining({ zxid, path: ops[1].path ?? null }))
  }
})

test("log stat does not name YARN's multis after their fencing znode", async () => {
  const { largest } = JSON.parse((await run('yarn', 'log stat DIR --json')).stdout)
  expect(largest[0]).toMatchObject({ type: 'multi', path: `${STORE}/ProxyCARoot/caPrivateKey` })
})

test('--decode shows the location of meta that HBase reported', { tags: ['slow'] }, async () => {
  for (const { at, results } of RECORDINGS.hbase!.moments) {
    const result = JSON.parse((await run('hbase', `snapshot cat DIR ${META} --at ${at} --decode --json`)).stdout)
    await expectValid('snapshot-cat', result)
    expect(result.decoded).toMatchObject({ message: 'MetaRegionServer', value: results.hbase!.clusters![0]!.meta })
  }
})

test('log history shows the fields that changed', async () => {
  const { stdout } = await run('hbase', `log history ${META} DIR --decode`)
  expect(stdout).toContain('    - state opening\n    + state open\n')
  expect(stdout).toMatch(/- server localhost,(\d+),\d+\n(.*\n)? +\+ server localhost,(?!\1)/)
})

test.each([
  ['yarn', `${STORE}/RMVersionNode`, 'Version version 1.5'],
  ['yarn', `${STORE}/EpochNode`, 'Epoch epoch 3'],
  ['yarn', '/analytics/election/batch/ActiveBreadCrumb', 'ActiveRMInfo clusterId batch, rmId gamma'],
  [
    'hdfs',
    '/hadoop-ha/logs/ActiveBreadCrumb',
    'ActiveNodeInfo nameserviceId logs, namenodeId nn2, hostname nn2.logs.example.com, port 9820, zkfcPort 8019',
  ],
  ['curator', '/queues/receipts/queue-0000000005', '3 Curator queue items "receipt 5", "receipt 6", "receipt 7"'],
  ['curator', '/billing/count', 'int32 7 (guess)'],
])('%s: %s is decoded', async (application, path, text) => {
  expect((await run(application, `snapshot cat DIR ${path} --decode`)).stdout).toBe(`${text}\n`)
})

test('every value that HBase wrote is decoded as a named message', async () => {
  const nodes = await lines('hbase', 'snapshot dump DIR --decode')
  const values = nodes.filter(({ data }) => data?.value)
  expect(values.length).toBeGreaterThan(8)
  expect(values.filter(({ decoded }) => decoded.message === undefined)).toEqual([])
})
