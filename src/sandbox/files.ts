/*
 * The files of a sandbox:
 *
 *     DIR/superuser.password                 clear text, mode 0600
 *     DIR/server.N/zoo.cfg                   mode 0600: holds the superuser's digest
 *     DIR/server.N/zoo.cfg.dynamic           the members (since 3.5; in zoo.cfg for 3.4 and static servers)
 *     DIR/server.N/jvm.flags                 the flags that roll config has set, if any
 *     DIR/server.N/logback.xml, log4j.properties
 *     DIR/server.N/server.log, pid           output of the JVM; its pid and start time
 *     DIR/server.N/data, datalog             dataDir with myid, dataLogDir
 */
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { copyFile, mkdir, readFile, rm, rmdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { escapeNonAscii, lastEntries, parseProperties } from '../config/java/properties.ts'
import { SUPER_DIGEST_KEY, superDigest } from '../config/super-digest.ts'
import { packageRoot } from '../support/package-root.ts'
import { isAtLeast } from './releases.ts'
import type { SandboxSpec, ServerSpec } from './state.ts'

const PASSWORD_BYTES = 18
const HOST = '127.0.0.1'

export interface ServerFiles {
  readonly directory: string
  readonly config: string
  readonly dataDir: string
  readonly logDir: string
  readonly logFile: string
  readonly pidFile: string
  readonly jvmFlags: string
}

export function serverFiles(spec: SandboxSpec, { id }: ServerSpec): ServerFiles {
  const directory = join(spec.dir, `server.${id}`)
  return {
    directory,
    config: join(directory, 'zoo.cfg'),
    dataDir: join(directory, 'data'),
    logDir: join(directory, 'datalog'),
    logFile: join(directory, 'server.log'),
    pidFile: join(directory, 'pid'),
    jvmFlags: join(directory, 'jvm.flags'),
  }
}

export const passwordFile = (spec: SandboxSpec): string => join(spec.dir, 'superuser.password')

/** Writes all files, and generates the superuser's password. */
export async function writeFiles(spec: SandboxSpec): Promise<void> {
  await mkdir(spec.dir, { recursive: true, mode: 0o700 })
  await writeFile(passwordFile(spec), randomBytes(PASSWORD_BYTES).toString('base64url'), { mode: 0o600 })
  for (const server of spec.servers) await writeServerFiles(spec, server)
}

/** `properties` are additional zoo.cfg lines for this server only. */
export async function writeServerFiles(
  spec: SandboxSpec,
  server: ServerSpec,
  properties: readonly string[] = [],
): Promise<void> {
  const password = await readFile(passwordFile(spec), 'utf8')
  // A joiner gets the members' superuser, which `reconfig enable` may have set from another password.
  const digest = currentSetting(spec, SUPER_DIGEST_KEY) ?? superDigest('super', password)
  const templates = join(packageRoot(), 'templates/sandbox')
  const files = serverFiles(spec, server)
  await mkdir(files.dataDir, { recursive: true })
  await mkdir(files.logDir, { recursive: true })
  if (server.role !== 'standalone') await writeFile(join(files.dataDir, 'myid'), `${server.id}\n`)
  const text = configText({ ...spec, properties: [...properties, ...spec.properties] }, server, digest)
  await writeFile(files.config, text, { mode: 0o600 })
  if (isDynamic(spec, server)) await writeFile(`${files.config}.dynamic`, memberLines(spec))
  for (const name of ['logback.xml', 'log4j.properties']) {
    await copyFile(join(templates, name), join(files.directory, name))
  }
}

/**
 * A server that has not been added yet, or was removed, adopts a membership that excludes it and cannot restart with
 * that. This restores its initial membership.
 */
export function restoreMembership(spec: SandboxSpec, server: ServerSpec): void {
  const { config } = serverFiles(spec, server)
  const bytes = readFileSync(config)
  const dynamicFile = lastEntries(parseProperties(bytes)).get('dynamicConfigFile')?.value
  const ownEntry = new RegExp(`^server\\.${server.id}=`, 'm')
  if (dynamicFile === undefined || !existsSync(dynamicFile) || ownEntry.test(readFileSync(dynamicFile, 'utf8'))) return
  // A static server has no initial dynamic file: ZooKeeper created its first one.
  if (isStatic(spec, server)) writeFileSync(`${config}.dynamic`, memberLines(spec))
  const line = `dynamicConfigFile=${escapeNonAscii(config)}.dynamic`
  const text = bytes.toString('latin1').replace(/^dynamicConfigFile=.*$/m, () => line)
  writeFileSync(config, text, 'latin1')
}

/** Removes the files that `writeFiles` and the servers created, and the directory if it is then empty. */
export async function removeFiles(spec: SandboxSpec): Promise<void> {
  for (const server of spec.servers) await rm(serverFiles(spec, server).directory, { recursive: true, force: true })
  await rm(passwordFile(spec), { force: true })
  await rmdir(spec.dir).catch(() => {})
}

/** Returns a setting from the first zoo.cfg that has it. */
export function currentSetting(spec: SandboxSpec, key: string): string | undefined {
  return spec.servers
    .map((server) => serverFiles(spec, server).config)
    .filter((config) => existsSync(config))
    .map((config) => lastEntries(parseProperties(readFileSync(config))).get(key)?.value)
    .find((value) => value !== undefined)
}

function isStatic(spec: SandboxSpec, { id }: ServerSpec): boolean {
  return spec.staticIds?.includes(id) ?? false
}

function isDynamic(spec: SandboxSpec, server: ServerSpec): boolean {
  return server.role !== 'standalone' && isAtLeast(spec.zookeeper, '3.5') && !isStatic(spec, server)
}

/** The user's properties come last, because the last line for a key wins. */
function configText(spec: SandboxSpec, server: ServerSpec, digest: string): string {
  const files = serverFiles(spec, server)
  const hasDynamicFile = isDynamic(spec, server)
  const lines = [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${files.dataDir}`,
    `dataLogDir=${files.logDir}`,
  ]
  if (!isStatic(spec, server)) lines.push('4lw.commands.whitelist=*', `${SUPER_DIGEST_KEY}=${digest}`)
  if (isAtLeast(spec.zookeeper, '3.10')) lines.push('admin.enableServer=true')
  if (isAtLeast(spec.zookeeper, '3.5')) {
    lines.push(`admin.serverAddress=${HOST}`, `admin.serverPort=${server.adminPort}`)
  }
  if (hasDynamicFile) {
    lines.push('standaloneEnabled=false', 'reconfigEnabled=true', `dynamicConfigFile=${files.config}.dynamic`)
  } else {
    lines.push(`clientPort=${server.clientPort}`, `clientPortAddress=${HOST}`)
    if (server.role === 'observer') lines.push('peerType=observer')
  }
  lines.push(...spec.properties)

  const members = server.role === 'standalone' || hasDynamicFile ? '' : memberLines(spec)
  return escapeNonAscii(`${lines.join('\n')}\n${members}`)
}

function memberLines(spec: SandboxSpec): string {
  return spec.servers
    .map((server) => {
      const { id, role, quorumPort, electionPort, clientPort } = server
      const peer = `server.${id}=${HOST}:${quorumPort}:${electionPort}`
      if (isDynamic(spec, server)) return `${peer}:${role};${HOST}:${clientPort}\n`
      return role === 'observer' ? `${peer}:observer\n` : `${peer}\n`
    })
    .join('')
}
