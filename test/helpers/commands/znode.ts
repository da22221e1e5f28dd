/* Runs the znode commands with a state directory of their own, and builds the trees that the tests change. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import type { ZnodeChangeResult } from '../../../src/cli/znode-change-command.ts'
import type { ChangeResult } from '../../../src/support/change.ts'
import { zkopsInProcess } from '../cli/in-process.ts'
import { type CliOptions, zkops } from '../cli/run.ts'
import { digestId, type JavaClient, OPEN_ACL } from '../clients/java-client.ts'

export type Outcome = ZnodeChangeResult & ChangeResult & { exitCode: number | null; error?: { code: string } }

/** The user app, whose password is in the environment of `znodeCli`. */
export const AS_APP = ['--auth-user', 'app']

/**
 * On a single server, a command without options runs in the test's process, which is much faster. In an ensemble, it
 * could then read from a follower that has not yet applied the test's last write.
 */
export function znodeCli(directory: string, address: string) {
  const text = (args: readonly string[], options?: CliOptions) => {
    const words = ['znode', ...args, ...(args.includes('--connect') ? [] : ['--connect', address]), '--timeout', '30s']
    const env = { XDG_STATE_HOME: join(directory, 'state'), ZKOPS_PASSWORD: 'pw', ...options?.env }
    return options === undefined && !address.includes(',')
      ? zkopsInProcess(words, directory, env)
      : zkops(words, { ...options, cwd: directory, env })
  }
  const json = async (args: readonly string[], options?: CliOptions): Promise<Outcome> => {
    const { exitCode, stdout } = await text([...args, '--json'], options)
    return { exitCode, ...(stdout === '' ? {} : JSON.parse(stdout)) }
  }
  return { text, json, execute: (...args: string[]) => json([...args, '--execute']) }
}

export const removal = (path: string): string[] => ['rm', path, '--recursive', '--confirm', path]

/** Every kind of value, name and ACL that the user app may read and delete. */
export async function createSample(client: JavaClient, root: string): Promise<void> {
  const app = `${digestId('app')}:31`
  await client.create(root, 'root')
  await client.create(`${root}/null`, null)
  await client.create(`${root}/empty`, '')
  await client.create(
    `${root}/binary`,
    Uint8Array.from({ length: 256 }, (_, byte) => byte),
  )
  await client.create(`${root}/text`, '\ufeffline 1\r\nline 2\u2028\n')
  for (const name of ['a b', 'a-b', 'a', 'a/b', 'é "日本" \\', '-x', '$(id)'])
    await client.create(`${root}/${name}`, name)
  await client.create(`${root}/private`, 'p', `${app},${digestId('other')}:1`)
  await client.create(`${root}/private/child`, 'c', `ip:10.1.2.3:3,${app}`)
  await client.create(`${root}/read-only`, 'r', 'world:anyone:1')
}

export async function createWide(client: JavaClient, root: string, children: number): Promise<void> {
  await client.create(root, 'root')
  const create = (index: number) =>
    client.create(`${root}/n${String(index).padStart(4, '0')}`, `value ${index}`, OPEN_ACL)
  await Promise.all(Array.from({ length: children }, (_, index) => create(index)))
}

/** `drop-request` and `drop-reply` close the connection before or after the server has applied the write. */
export type Verdict = 'forward' | 'drop-request' | 'drop-reply'

const WRITES = new Set([1, 2, 5, 7, 14])

/** A proxy that holds each write request, numbered from 1, until `onWrite` has decided about it. */
export async function writeProxy(
  ports: readonly number[],
  onWrite: (n: number) => Promise<Verdict | undefined> | Verdict | undefined,
) {
  const sockets = new Set<Socket>()
  let writes = 0
  let connections = 0
  const server = createServer(async (client) => {
    const upstream = connect(ports[connections++ % ports.length]!, '127.0.0.1')
    let mute = false
    for (const [socket, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(socket.setNoDelay())
      socket.on('error', () => {}).on('close', () => other.destroy())
    }
    upstream.on('data', (chunk) => (mute ? client.destroy() : client.write(chunk)))
    let input = Buffer.alloc(0)
    let handshake = true
    try {
      for await (const chunk of client) {
        input = Buffer.concat([input, chunk])
        while (input.length >= 4 && input.length >= 4 + input.readInt32BE(0)) {
          const frame = input.subarray(0, 4 + input.readInt32BE(0))
          input = input.subarray(frame.length)
          const verdict = !handshake && WRITES.has(frame.readInt32BE(8)) ? await onWrite(++writes) : 'forward'
          handshake = false
          if (verdict === 'drop-request') return void client.destroy()
          mute ||= verdict === 'drop-reply'
          upstream.write(frame)
        }
      }
    } catch {
      // A destroyed connection ends the loop.
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `127.0.0.1:${(server.address() as { port: number }).port}`,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy()
      await once(server.close(), 'close')
    },
  }
}
