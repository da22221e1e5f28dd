/*
 * Adds a server to a sandbox without making it a member. The server lists the members and itself, finds the leader,
 * syncs, and follows without a vote until `reconfig add` adds it.
 *
 * 1. Under the lock, the id and ports are chosen and recorded, so that `down` can find the server.
 * 2. The files are written. With db.autocreate=false (3.6 and later), it cannot elect itself with an empty directory.
 * 3. The server is started and polled until it serves. If that fails, it is removed again.
 */
import { rm } from 'node:fs/promises'
import type { Role } from '../config/verdict/server-line.ts'
import { ZkopsError } from '../support/errors.ts'
import { kill, serversToAwait, startInBackground, type WaitOptions } from './ensemble.ts'
import { currentSetting, serverFiles, writeServerFiles } from './files.ts'
import { newServers } from './new-servers.ts'
import { observe, type SandboxStatus } from './observe.ts'
import { isAtLeast } from './releases.ts'
import { findSandbox, listSandboxes, type SandboxSpec, type ServerSpec, withLock, writeState } from './state.ts'
import { waitUntilServing } from './wait.ts'

/** Throws `usage` if the sandbox does not support dynamic reconfiguration, and `server.start-failed`. */
export async function join({ name }: SandboxSpec, role: Role, options: WaitOptions): Promise<SandboxStatus> {
  const { spec, server } = await reserve(name, role)
  try {
    await writeServerFiles(spec, server, isAtLeast(spec.zookeeper, '3.6') ? ['db.autocreate=false'] : [])
    const awaited = serversToAwait(spec, [server.id], await observe(spec, options.signal))
    startInBackground(spec, server.id)
    await waitUntilServing(awaited, options)
    return await observe(spec, options.signal)
  } catch (error) {
    await removeServer(spec, server)
    throw error
  }
}

async function reserve(name: string, role: Role) {
  return withLock(async () => {
    const spec = await findSandbox(name)
    if (spec.servers.some((existing) => existing.role === 'standalone') || !isAtLeast(spec.zookeeper, '3.5')) {
      throw new ZkopsError('usage', `cannot add a server to ${name}: it does not support dynamic reconfiguration`, {
        hint: 'Create an ensemble of 3.5 or later: zkops sandbox up --members 3.',
      })
    }
    if (spec.staticIds !== undefined && currentSetting(spec, 'reconfigEnabled') !== 'true') {
      throw new ZkopsError('usage', `cannot add a server to ${name}: dynamic reconfiguration is disabled`, {
        hint: `Enable it first: zkops reconfig enable --ensemble ${name}`,
      })
    }
    const id = Math.max(...spec.servers.map((existing) => existing.id)) + 1
    const hasAdminServer = spec.servers.some(({ adminPort }) => adminPort !== null)
    const [server] = await newServers([role], id, hasAdminServer, await listSandboxes())
    const updatedSpec = { ...spec, servers: [...spec.servers, server!] }
    await writeState(updatedSpec)
    return { spec: updatedSpec, server: server! }
  })
}

async function removeServer(spec: SandboxSpec, server: ServerSpec): Promise<void> {
  await kill(spec, [server.id])
  await rm(serverFiles(spec, server).directory, { recursive: true, force: true })
  await withLock(async () => {
    const currentSpec = await findSandbox(spec.name)
    await writeState({ ...currentSpec, servers: currentSpec.servers.filter(({ id }) => id !== server.id) })
  })
}
