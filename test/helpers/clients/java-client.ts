/* ZooKeeper's Java client as the superuser, to write and read znodes independently of zkops. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { locate } from '../../../src/sandbox/locate.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { ROOT } from '../cli/run.ts'
import { compiled } from '../oracles/zookeeper.ts'
import { quickStartFlags } from '../servers/class-archive.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'

type Value = string | Uint8Array | null

/** By the path below the root of the dump. Values are in Base64. */
export type Dump = Record<string, { data: string | null; acl: string; ephemeral?: true }>

export interface JavaClient {
  create(path: string, data?: Value, acl?: string, mode?: string): Promise<unknown>
  /** Creates and deletes sequential children, and returns the number that the server gave the last one. */
  sequence(parent: string, count?: number): Promise<number>
  set(path: string, data: Value): Promise<unknown>
  setAcl(path: string, acl: string): Promise<unknown>
  /** Also deletes the descendants. */
  delete(path: string): Promise<unknown>
  /** Empty if the path does not exist. Waits for the end of an election. */
  dump(path: string): Promise<Dump>
  close(): Promise<void>
}

export const OPEN_ACL = 'world:anyone:31'
export const base64 = (value: string | Uint8Array): string => Buffer.from(value).toString('base64')

/** The ACL id of a user whose password is `pw`. */
export const digestId = (user: string): string =>
  `digest:${user}:${createHash('sha1').update(`${user}:pw`).digest('base64')}`

export async function javaClient(ensemble: TestEnsemble): Promise<JavaClient> {
  const installation = await locate({ version: '3.9.7', progress: noProgress })
  const { classPath } = installation
  const classes = [...classPath, await compiled('ZnodeClient', '3.9.7', classPath), join(ROOT, 'test/helpers/java')]
  const flags = ['-XX:+UseSerialGC', ...(await quickStartFlags(installation)), '-Djute.maxbuffer=16777216']
  const child = spawn(findJava(), [...flags, '-cp', classes.join(':'), 'ZnodeClient', ensemble.connect], {
    env: { ...process.env, CREDENTIALS: `super:${(await ensemble.password()).trim()}` },
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  const exited = once(child, 'exit')
  const waiting: ((fields: string[]) => void)[] = []
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (line.startsWith('reply\t')) waiting.shift()!(line.split('\t').slice(1))
  })
  const send = async (...fields: string[]): Promise<string> => {
    const reply = new Promise<string[]>((resolve) => waiting.push(resolve))
    child.stdin.write(`${fields.join('\t')}\n`)
    const [status, text] = await reply
    if (status === 'ok') return text!
    if (status !== 'CONNECTIONLOSS' || fields[0] !== 'dump') throw new Error(`${fields[0]} ${fields[1]}: ${status}`)
    return sleep(200).then(() => send(...fields))
  }
  const field = (value: Value) => (value === null ? '-' : base64(value))
  const client: JavaClient = {
    create: (path, data = '', acl = OPEN_ACL, mode = 'PERSISTENT') => send('create', path, field(data), acl, mode),
    sequence: async (parent, count = 1) => Number(await send('sequence', parent, String(count))),
    set: (path, data) => send('set', path, field(data)),
    setAcl: (path, acl) => send('setacl', path, acl),
    delete: (path) => send('delete', path),
    async dump(root) {
      const rows = (await send('dump', root)).split('\x1e').filter((row) => row !== '')
      const entries = rows.map((row) => {
        const [path, data, acl, ephemeral] = row.split('\x1f') as [string, string, string, string]
        const content = { data: data === '-' ? null : data, acl, ...(ephemeral === 'true' ? { ephemeral: true } : {}) }
        return [path.slice(root.length) || '/', content]
      })
      return Object.fromEntries(entries)
    },
    async close() {
      child.stdin.end()
      await exited
    },
  }
  await client.dump('/connected')
  return client
}
