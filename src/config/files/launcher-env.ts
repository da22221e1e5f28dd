/* Decides which launcher starts the server of a configuration directory, and which environment files it sources. */
import { join, resolve } from 'node:path'
import { DEBIAN_HOME, type JvmEnv, parseLauncherEnv } from '../jvm-env.ts'
import type { ShellFile } from '../launcher/shell.ts'
import { readBytes } from './server-view.ts'

/** Returns the file at a path, or an empty list if there is none. */
type ReadFile = (file: string) => readonly ShellFile[]

const UNIT = '/etc/systemd/system/zookeeper.service'

/** Returns null if there is no environment file. The JVM flags are then unknown, not empty. */
export function readLauncherEnv(confDir: string, read: ReadFile = readShellFile): JvmEnv | null {
  const apache = ['zookeeper-env.sh', 'java.env'].flatMap((name) => read(join(confDir, name)))
  const debian = read(join(confDir, 'environment')).filter(assigns('ZOOMAIN|ZOOCFG|ZOOCFGDIR|JAVA_OPTS'))
  if (apache.length + debian.length === 0) return null
  // If confDir is in a copy of another host's /etc, read the systemd unit from that copy.
  const [, root = '', installedDir = resolve(confDir)] = /^(.*)(\/etc\/.*)$/.exec(resolve(confDir)) ?? []
  const unit = read(root + UNIT)[0]?.text ?? ''
  const runsDebianScript = new RegExp(`^ExecStart=${DEBIAN_HOME}/bin/zkServer\\.sh `, 'm').test(unit)

  if (runsDebianScript && (debian.length > 0 || unitSets(unit, 'ZOOCFGDIR', installedDir))) {
    const sourcesJavaEnv = unitSets(unit, 'BASH_ENV', `${installedDir}/java.env`)
    const sourced = apache.filter(({ file }) => sourcesJavaEnv && file.endsWith('java.env'))
    const unread = apache.filter((file) => !sourced.includes(file))
    const message = `${root + UNIT} runs Debian's zkServer.sh, which does not read this file`
    const sources = [...sourced, ...debian]
    const env = parseLauncherEnv(sources.length > 0 ? sources : apache, 'debian-script')
    return withUnread(env, unread, message)
  }
  if (debian.length === 0) return parseLauncherEnv(apache, 'apache')
  const defaults = read(join(confDir, '../../default/zookeeper')).filter(assigns('JAVA_OPTS'))
  const env = parseLauncherEnv([...debian, ...defaults], 'debian')
  return withUnread(env, apache, `Debian's launcher reads ${debian[0]!.file} instead of this file`)
}

/** Whether an `Environment=` line of a systemd unit gives a variable this value, with or without quotes. */
function unitSets(unit: string, name: string, value: string): boolean {
  return unit
    .split('\n')
    .filter((line) => line.startsWith('Environment='))
    .some((line) => line.replace(/[="\s]/g, ' ').includes(` ${name} ${value}`))
}

function withUnread(env: JvmEnv, unread: readonly ShellFile[], message: string): JvmEnv {
  // A statement that could not be evaluated may source the other files.
  if (env.unknown.some(({ prefix }) => prefix === '')) return env
  return { ...env, ignored: [...env.ignored, ...unread.map(({ file }) => ({ file, line: 1, message }))] }
}

function assigns(names: string): (source: ShellFile) => boolean {
  return ({ text }) => new RegExp(`^[ \\t]*(?:export +)?(?:${names})=`, 'm').test(text ?? '')
}

function readShellFile(file: string): readonly ShellFile[] {
  const bytes = readBytes(file)
  if (bytes === 'missing' || bytes === 'hidden' || bytes === 'directory') return []
  return [{ file, text: typeof bytes === 'string' ? null : Buffer.from(bytes).toString('utf8') }]
}
