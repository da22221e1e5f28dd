/*
 * Chooses the name, directory and ports of a new sandbox, and records them. This happens under the lock, so that two
 * commands cannot choose the same ones. No server file is created yet.
 */

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ZkopsError } from '../support/errors.ts'
import { sandboxesDirectory } from './directories.ts'
import type { UpOptions } from './ensemble.ts'
import { newServers } from './new-servers.ts'
import { isAtLeast } from './releases.ts'
import { listSandboxes, type SandboxSpec, type ServerSpec, withLock, writeState } from './state.ts'

const FIRST_SERVER_ID = 1
const SANDBOX_NAME = /^\w[\w.-]{0,62}$/

export async function reserve(options: UpOptions): Promise<SandboxSpec> {
  const { installation } = options
  return withLock(async () => {
    const sandboxes = await listSandboxes()
    const name = options.name ?? freeName(sandboxes.map((other) => other.name))
    checkName(name, sandboxes)

    const dir = resolve(options.dir ?? join(sandboxesDirectory(), name))
    // The directory is created only after the state is written, so that `down` can find all files.
    const existingFiles = await readdir(dir).catch(() => [])
    if (existingFiles.length > 0) {
      throw new ZkopsError('refused.not-empty', `${dir} is not empty`, {
        file: dir,
        hint: 'Specify a new or empty directory.',
      })
    }

    const servers = await newServers(rolesOf(options), FIRST_SERVER_ID, hasAdminServer(options), sandboxes)
    const spec: SandboxSpec = {
      name,
      dir,
      zookeeper: installation.version,
      location: installation.location,
      classPath: installation.classPath,
      jvmFlags: options.jvmFlags,
      properties: options.properties,
      createdAt: new Date().toISOString(),
      servers,
      ...(options.static ? { staticIds: servers.map(({ id }) => id) } : {}),
    }
    await writeState(spec)
    return spec
  })
}

function checkName(name: string, sandboxes: readonly SandboxSpec[]): void {
  // The state file of a sandbox is NAME.json, so a name must not end in .json.
  if (!SANDBOX_NAME.test(name) || name.endsWith('.json')) {
    throw new ZkopsError('usage', `invalid sandbox name "${name}": use letters, digits, "-" and "_"`)
  }
  if (sandboxes.some((sandbox) => sandbox.name === name)) {
    throw new ZkopsError('refused.name-taken', `sandbox ${name} already exists`, {
      hint: `Choose another name, or remove the sandbox: zkops sandbox down ${name}`,
    })
  }
}

/** A server with restored data gets no AdminServer, which every user of the machine would reach. */
function hasAdminServer({ installation, isRestored, properties }: UpOptions): boolean {
  return isAtLeast(installation.version, '3.5') && (!isRestored || properties.includes('admin.enableServer=true'))
}

function rolesOf({ standalone, members, observers }: UpOptions): readonly ServerSpec['role'][] {
  if (standalone) return ['standalone']
  return Array.from({ length: members + observers }, (_, i) => (i < members ? 'participant' : 'observer'))
}

function freeName(takenNames: readonly string[]): string {
  for (let n = 1; ; n++) {
    const name = n === 1 ? 'sandbox' : `sandbox-${n}`
    if (!takenNames.includes(name) && !existsSync(join(sandboxesDirectory(), name))) return name
  }
}
