/* The file system calls of all programs on a host, which steps.c reports. Each call waits until the test lets it go on. */
import { once } from 'node:events'
import { chmodSync, lstatSync, readFileSync, type Stats } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { posix } from 'node:path'
import { SERVICE_UID } from '../helpers/hosts/callers.ts'
import type { Host } from '../helpers/hosts/host.ts'

export interface Step {
  /** The verb and the number of its call, such as `chown 3`. It identifies the step in another run. */
  readonly name: string
  readonly isRoot: boolean
  /** False for a call that only opens or enters the path. */
  readonly changes: boolean
  readonly path: string
  /** The open file or directory to which the call is relative. */
  readonly base: string | undefined
  /** The path and those of its ancestors that the server's user can replace, from the top. */
  readonly replaceable: readonly string[]
  /** Those of `replaceable` at which this call would follow a link. */
  readonly followed: readonly string[]
}

/** The test's own commands have this environment, so that they are no steps. */
export const UNWATCHED = { CANARY_UNWATCHED: '1' }

const SOCKET = '/run/canary.sock'
const LIBRARY = '/usr/local/lib/steps.so'
const OTHERS_WRITE = 0o002
const STICKY = 0o1000

export async function installStepLibrary(host: Host): Promise<void> {
  const input = readFileSync(new URL('steps.c', import.meta.url))
  const compile = `gcc -shared -fPIC -U_FORTIFY_SOURCE -o ${LIBRARY} -x c - -ldl`
  await host.must(`mkdir -p ${posix.dirname(LIBRARY)} && ${compile} && echo ${LIBRARY} >/etc/ld.so.preload`, { input })
}

export function entryOf(host: Host, path: string): Stats | undefined {
  try {
    return lstatSync(host.pathOf(path))
  } catch {
    return undefined
  }
}

/** The path and its ancestors, from the top. */
function ancestry(path: string): readonly string[] {
  return path === '/' ? [] : [...ancestry(posix.dirname(path)), path]
}

function isReplaceable(host: Host, path: string): boolean {
  const parent = entryOf(host, posix.dirname(path))
  if (parent === undefined) return false
  if (parent.uid === SERVICE_UID) return true
  const isOpenToAll = (parent.mode & OTHERS_WRITE) !== 0 && parent.isDirectory()
  return isOpenToAll && ((parent.mode & STICKY) === 0 || entryOf(host, path)?.uid === SERVICE_UID)
}

/** Returns undefined for a call whose path the server's user does not control. */
function parseStep(host: Host, line: string, counts: Map<string, number>): Step | undefined {
  const [uid, verb, follows, base, given] = line.split('\t') as [string, string, string, string, string]
  const path = posix.resolve('/', base, given.replace(/^\/proc\/\w+\/root\//, '/'))
  const replaceable = ancestry(path).filter((entry) => isReplaceable(host, entry))
  if (replaceable.length === 0) return undefined
  const alreadyOpen = base === '' ? [] : ancestry(base)
  const followsLast = follows === '1' || /\/\.?$/.test(given)
  counts.set(verb, (counts.get(verb) ?? 0) + 1)
  return {
    name: `${verb} ${counts.get(verb)}`,
    isRoot: uid === '0',
    changes: verb !== 'enter',
    path,
    base: base || undefined,
    replaceable,
    followed: replaceable.filter((entry) => !alreadyOpen.includes(entry) && (entry !== path || followsLast)),
  }
}

/** Runs `work`, and calls `before` ahead of each of its steps, one at a time. */
export async function watchSteps<T>(host: Host, work: () => Promise<T>, before: (step: Step) => Promise<void>) {
  const steps: Step[] = []
  const counts = new Map<string, number>()
  const errors: unknown[] = []
  let queue = Promise.resolve()
  const admit = async (line: string, socket: Socket): Promise<void> => {
    const step = parseStep(host, line, counts)
    if (step !== undefined) {
      steps.push(step)
      await before(step).catch((error: unknown) => errors.push(error))
    }
    socket.destroy()
  }
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.once('data', (line) => (queue = queue.then(() => admit(String(line).slice(0, -1), socket))))
  })
  await once(server.listen(host.pathOf(SOCKET)), 'listening')
  chmodSync(host.pathOf(SOCKET), 0o666)
  const result = await work().finally(() => server.close())
  await queue
  if (errors.length > 0) throw errors[0]
  return { result, steps }
}
