/*
 * The state of the sandboxes: one JSON file each in the state directory. It is written before any other file of the
 * sandbox, so that `down` can clean up after an interrupted `up`. Pids are stored separately, by each server's wrapper
 * (process.ts).
 */

import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createAppDirectory } from '../support/app-directory.ts'
import { suggestionFor } from '../support/did-you-mean.ts'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'
import type { Port, PositiveInt } from '../support/json-types.ts'
import { withLock as waitForLock } from '../support/lock.ts'
import { sandboxesDirectory } from './directories.ts'

export interface ServerSpec {
  readonly id: PositiveInt
  readonly role: 'participant' | 'observer' | 'standalone'
  readonly clientPort: Port
  readonly adminPort: Port | null
  readonly quorumPort: Port | null
  readonly electionPort: Port | null
  /** The server's release, if it differs from the one that the sandbox was created with. */
  readonly upgraded?: Pick<SandboxSpec, 'zookeeper' | 'location' | 'classPath'>
}

export interface SandboxSpec {
  readonly name: string
  /** An absolute path. */
  readonly dir: string
  readonly zookeeper: string
  readonly location: string
  readonly classPath: readonly string[]
  readonly jvmFlags: readonly string[]
  /** Additional lines for zoo.cfg. */
  readonly properties: readonly string[]
  readonly createdAt: string
  readonly servers: readonly ServerSpec[]
  /** The servers that were created with a static configuration and default settings. */
  readonly staticIds?: readonly number[]
}

export const stateFile = (name: string): string => join(sandboxesDirectory(), `${name}.json`)

export async function listSandboxes(): Promise<readonly SandboxSpec[]> {
  const names = await readdir(sandboxesDirectory()).catch(() => [])
  const specs = await Promise.all(
    names.filter((name) => name.endsWith('.json')).map((name) => readState(name.slice(0, -'.json'.length))),
  )
  return specs.filter((spec) => spec !== undefined).sort((a, b) => (a.createdAt < b.createdAt ? -1 : 1))
}

/** Returns the named sandbox, or else the only one. Throws `input.no-sandbox`, or `usage` if that is ambiguous. */
export async function findSandbox(name: string | undefined): Promise<SandboxSpec> {
  const sandboxes = await listSandboxes()
  const names = sandboxes.map((sandbox) => sandbox.name)
  if (name === undefined) {
    if (sandboxes.length === 1) return sandboxes[0]!
    if (sandboxes.length === 0) {
      throw new ZkopsError('input.no-sandbox', 'no sandbox exists', { hint: 'Create one with "zkops sandbox up".' })
    }
    throw new ZkopsError('usage', `there are ${sandboxes.length} sandboxes: ${names.join(', ')}`, {
      hint: 'Specify one by name.',
    })
  }
  const spec = sandboxes.find((sandbox) => sandbox.name === name)
  if (spec !== undefined) return spec
  throw new ZkopsError('input.no-sandbox', `sandbox ${name} does not exist`, {
    hint: suggestionFor(name, names) ?? 'Run "zkops sandbox ls" to list the sandboxes.',
  })
}

export async function writeState(spec: SandboxSpec): Promise<void> {
  await createAppDirectory(sandboxesDirectory())
  const temporaryFile = `${stateFile(spec.name)}.${process.pid}`
  await writeFile(temporaryFile, `${JSON.stringify(spec, null, 2)}\n`, { mode: 0o600 })
  await rename(temporaryFile, stateFile(spec.name))
}

/** Sets the release for a server's next start. Once all servers have it, it becomes the release of the sandbox. */
export async function upgradeServer(
  name: string,
  id: number,
  upgraded: NonNullable<ServerSpec['upgraded']>,
): Promise<SandboxSpec> {
  return withLock(async () => {
    const spec = await findSandbox(name)
    const servers = spec.servers.map((server) => (server.id === id ? { ...server, upgraded } : server))
    const allUpgraded = servers.every((server) => server.upgraded?.zookeeper === upgraded.zookeeper)
    const withoutOverrides = servers.map(({ upgraded: _, ...server }) => server)
    const updatedSpec = allUpgraded ? { ...spec, ...upgraded, servers: withoutOverrides } : { ...spec, servers }
    await writeState(updatedSpec)
    return updatedSpec
  })
}

export async function removeState(name: string): Promise<void> {
  await rm(stateFile(name), { force: true })
}

async function readState(name: string): Promise<SandboxSpec | undefined> {
  try {
    return JSON.parse(await readFile(stateFile(name), 'utf8')) as SandboxSpec
  } catch (error) {
    // Another process has just removed the sandbox.
    if (systemErrorCode(error) === 'ENOENT') return undefined
    throw error
  }
}

/** Runs `work` while no other process chooses names and ports. */
export async function withLock<T>(work: () => Promise<T>): Promise<T> {
  const directory = sandboxesDirectory()
  await createAppDirectory(directory)
  return (await waitForLock(join(directory, '.lock'), work)) as T
}
