/* Real members with different data, and the comparison of running members. */
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import type { Divergence } from '../../../src/operations/ensemble/divergence.ts'
import { expectValid } from '../assertions/schema.ts'
import { zkops } from '../cli/run.ts'
import { slowAdler32 } from '../oracles/adler32.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'

export async function divergence(connect: string, ...args: string[]) {
  const { exitCode, stdout, stderr } = await zkops(['ensemble', 'divergence', '--connect', connect, '--json', ...args])
  expect(stdout, stderr).toMatch(/^\{/)
  const result = JSON.parse(stdout) as Divergence
  await expectValid('ensemble-divergence', result)
  const codes = result.findings.map(({ code, member }) => `${code} ${member ?? ''}`.trim())
  return { exitCode, verdict: result.verdict, codes, result, stdout }
}

export const session = <T>(connect: string, work: (session: Session) => Promise<T>): Promise<T> =>
  withSession({ connect, timeoutMs: 60_000 }, work)

const serverOf = (ensemble: TestEnsemble, id: number) => ensemble.status.servers.find((one) => one.id === id)!

/** Newer releases refuse a log with a gap, so the record becomes an error transaction that keeps its zxid and digest. */
function withFailedTransaction(log: Buffer, offset: number): Buffer {
  const [start, end] = [offset + 12, offset + 12 + log.readInt32BE(offset + 8)]
  const body = Buffer.concat([log.subarray(start, start + 28), Buffer.alloc(8), log.subarray(end - 12, end)])
  body.writeInt32BE(-1, 28)
  body.writeInt32BE(-103, 32)
  const prefix = Buffer.alloc(12)
  prefix.writeBigInt64BE(BigInt(slowAdler32(body)))
  prefix.writeInt32BE(body.length, 8)
  return Buffer.concat([log.subarray(0, offset), prefix, body, log.subarray(end)])
}

/** Restarts a member without the last transaction of each given type and path, as if its log had lost them. */
export async function loseTransactions(ensemble: TestEnsemble, id: number, ...lost: string[]): Promise<void> {
  await ensemble.stop(id)
  const directory = join(serverOf(ensemble, id).logDir, 'version-2')
  const logs = readdirSync(directory)
    .filter((name) => name.startsWith('log.'))
    .sort((a, b) => Number.parseInt(b.slice(4), 16) - Number.parseInt(a.slice(4), 16))
  for (const [type, path] of lost.map((one) => one.split(' '))) {
    let isLost = false
    for (const file of logs.map((name) => join(directory, name))) {
      const { stdout } = await zkops(['log', 'dump', file, '--format', 'jsonl', '--path', path!, '--type', type!])
      if (stdout === '' || isLost) continue
      const { offset } = JSON.parse(stdout.trim().split('\n').at(-1)!) as { offset: number }
      writeFileSync(file, withFailedTransaction(readFileSync(file), offset))
      isLost = true
    }
    expect(isLost, `${type} ${path}`).toBe(true)
  }
  await ensemble.start(id)
}

/** Follows the printed remedy for a member that may be wiped. */
export async function resync(ensemble: TestEnsemble, id: number): Promise<void> {
  await ensemble.stop(id)
  const { dataDir, logDir } = serverOf(ensemble, id)
  for (const [i, directory] of [...new Set([dataDir, logDir])].entries()) {
    renameSync(join(directory, 'version-2'), join(ensemble.status.dir, `kept-${id}-${i}-${Date.now()}`))
    mkdirSync(join(directory, 'version-2'))
  }
  await ensemble.start(id)
}

/** Creates, changes and deletes znodes of every kind below /churn for as long as `work` runs. */
export function underWrites<T>(connect: string, work: () => Promise<T>): Promise<T> {
  return session(connect, async (client) => {
    await client.create('/churn', null).catch(() => {})
    let isStopped = false
    let rounds = 0
    const write = async (name: string) => {
      for (let i = 0; !isStopped; i++, rounds++) {
        const path = `/churn/${name}${i % 3}`
        const acl = [{ perms: i % 2 === 0 ? 31 : 29, scheme: 'world', id: 'anyone' }]
        await Promise.allSettled([
          client.set('/churn', Buffer.from(`${name} ${i}`)),
          client.create(path, Buffer.from(`${i}`)),
          client.create(`${path}/lock`, null, 'ephemeral'),
          client.setAcl(path, acl),
          client.delete(`/churn/${name}${(i + 1) % 3}/lock`),
          client.delete(`/churn/${name}${(i + 1) % 3}`),
        ])
      }
    }
    const writers = Promise.all(['a', 'b', 'c'].map(write))
    try {
      const result = await work()
      expect(rounds).toBeGreaterThan(3)
      return result
    } finally {
      isStopped = true
      await writers
    }
  })
}
