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
import { switchOf, TREE_COMMANDS } from '../config/admin-server.ts'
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

export function serverFiles(sandbox: SandboxSpec, { id }: ServerSpec): ServerFiles {
  const directory = join(sandbox.dir, `server.${id}`)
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

export const passwordFile = (sandbox: SandboxSpec): string => join(sandbox.dir, 'superuser.password')

/** Writes all files, and generates the superuser's password. */
export async function writeFiles(sandbox: SandboxSpec): Promise<void> {
  await mkdir(sandbox.dir, { recursive: true, mode: 0o700 })
  await writeFile(passwordFile(sandbox), randomBytes(PASSWORD_BYTES).toString('base64url'), { mode: 0o600 })
  for (const server of sandbox.servers) await writeServerFiles(sandbox, server)
}

/** Creates the directories and configuration of one server. `properties` are zoo.cfg lines for this server only. */
export async function writeServerFiles(
  sandbox: SandboxSpec,
  server: ServerSpec,
  properties: readonly string[] = [],
): Promise<void> {
  const password = await readFile(passwordFile(sandbox), 'utf8')
  // `reconfig enable` may have set a superuser with another password, so the digest in an existing zoo.cfg takes
  // precedence. A joining server then has the same superuser as the members.
  const digest = currentSetting(sandbox, SUPER_DIGEST_KEY) ?? superDigest('super', password)
  const templates = join(packageRoot(), 'templates/sandbox')
  const files = serverFiles(sandbox, server)

  // The directory of the sandbox may be an existing one that other users can enter.
  await mkdir(files.directory, { recursive: true, mode: 0o700 })
  await mkdir(files.dataDir, { recursive: true })
  await mkdir(files.logDir, { recursive: true })
  if (server.role !== 'standalone') await writeFile(join(files.dataDir, 'myid'), `${server.id}\n`)
  const text = configText({ ...sandbox, properties: [...properties, ...sandbox.properties] }, server, digest)
  await writeFile(files.config, text, { mode: 0o600 })
  if (usesDynamicFile(sandbox, server)) await writeFile(`${files.config}.dynamic`, memberLines(sandbox))
  for (const name of ['logback.xml', 'log4j.properties']) {
    await copyFile(join(templates, name), join(files.directory, name))
  }
}

/**
 * A server that has not been added yet, or was removed, adopts a membership that excludes it, and then cannot restart.
 * If the current dynamic file lacks the server, this points zoo.cfg back to the initial one.
 */
export function restoreMembership(sandbox: SandboxSpec, server: ServerSpec): void {
  const { config } = serverFiles(sandbox, server)
  const bytes = readFileSync(config)
  const dynamicFile = lastEntries(parseProperties(bytes)).get('dynamicConfigFile')?.value
  const ownEntryPattern = new RegExp(`^server\\.${server.id}=`, 'm')
  if (
    dynamicFile === undefined ||
    !existsSync(dynamicFile) ||
    ownEntryPattern.test(readFileSync(dynamicFile, 'utf8'))
  ) {
    return
  }

  // A server that was created static has no initial dynamic file, so one is written now.
  if (wasCreatedStatic(sandbox, server)) writeFileSync(`${config}.dynamic`, memberLines(sandbox))
  const line = `dynamicConfigFile=${escapeNonAscii(config)}.dynamic`
  // The replacement is a function, so that a `$` in the path is taken literally.
  const text = bytes.toString('latin1').replace(/^dynamicConfigFile=.*$/m, () => line)
  writeFileSync(config, text, 'latin1')
}

/** Removes the files that `writeFiles` and the servers created, and the directory if it is then empty. */
export async function removeFiles(sandbox: SandboxSpec): Promise<void> {
  for (const server of sandbox.servers) {
    await rm(serverFiles(sandbox, server).directory, { recursive: true, force: true })
  }
  await rm(passwordFile(sandbox), { force: true })
  await rmdir(sandbox.dir).catch(() => {})
}

/** Returns a setting from the first zoo.cfg that has it. */
export function currentSetting(sandbox: SandboxSpec, key: string): string | undefined {
  return sandbox.servers
    .map((server) => serverFiles(sandbox, server).config)
    .filter((config) => existsSync(config))
    .map((config) => lastEntries(parseProperties(readFileSync(config))).get(key)?.value)
    .find((value) => value !== undefined)
}

/** Whether the server was created with --static: with default settings, and without reconfig or a superuser. */
function wasCreatedStatic(sandbox: SandboxSpec, { id }: ServerSpec): boolean {
  return sandbox.staticIds?.includes(id) ?? false
}

/** Whether the members are listed in zoo.cfg.dynamic. Standalone, 3.4 and static servers have no such file. */
function usesDynamicFile(sandbox: SandboxSpec, server: ServerSpec): boolean {
  return server.role !== 'standalone' && isAtLeast(sandbox.zookeeper, '3.5') && !wasCreatedStatic(sandbox, server)
}

/** Generates zoo.cfg. The user's properties follow the defaults, because the last line for a key wins. */
function configText(sandbox: SandboxSpec, server: ServerSpec, digest: string): string {
  const files = serverFiles(sandbox, server)
  const hasDynamicFile = usesDynamicFile(sandbox, server)
  const lines = [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${files.dataDir}`,
    `dataLogDir=${files.logDir}`,
  ]
  if (!wasCreatedStatic(sandbox, server)) lines.push('4lw.commands.whitelist=*', `${SUPER_DIGEST_KEY}=${digest}`)
  lines.push(...adminLines(sandbox, server))
  if (hasDynamicFile) {
    lines.push('standaloneEnabled=false', 'reconfigEnabled=true', `dynamicConfigFile=${files.config}.dynamic`)
  } else {
    lines.push(`clientPort=${server.clientPort}`, `clientPortAddress=${HOST}`)
    if (server.role === 'observer') lines.push('peerType=observer')
  }
  lines.push(...sandbox.properties)

  const members = server.role === 'standalone' || hasDynamicFile ? '' : memberLines(sandbox)
  return escapeNonAscii(`${lines.join('\n')}\n${members}`)
}

/** Every user of the machine reaches the AdminServer, so its commands that download and replace the tree are off. */
function adminLines({ zookeeper, properties }: SandboxSpec, { adminPort }: ServerSpec): readonly string[] {
  if (!isAtLeast(zookeeper, '3.5')) return []
  if (adminPort === null) return ['admin.enableServer=false']
  const lines = [`admin.serverAddress=${HOST}`, `admin.serverPort=${adminPort}`]
  if (isAtLeast(zookeeper, '3.10')) lines.unshift('admin.enableServer=true')
  if (!isAtLeast(zookeeper, '3.9') || properties.includes('admin.enableServer=false')) return lines
  const unsetKeys = TREE_COMMANDS.map(switchOf).filter((key) => !properties.some((line) => line.startsWith(`${key}=`)))
  return [...lines, ...unsetKeys.map((key) => `${key}=false`)]
}

function memberLines(sandbox: SandboxSpec): string {
  return sandbox.servers
    .map((server) => {
      const { id, role, quorumPort, electionPort, clientPort } = server
      const peer = `server.${id}=${HOST}:${quorumPort}:${electionPort}`
      if (usesDynamicFile(sandbox, server)) return `${peer}:${role};${HOST}:${clientPort}\n`
      return role === 'observer' ? `${peer}:observer\n` : `${peer}\n`
    })
    .join('')
}
