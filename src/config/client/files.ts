/* Reads client properties and JAAS files. */
import { existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { decodeText, LIMITS, readBounded, readTextFile } from '../../support/limits.ts'
import { homeDirectory, userName } from '../../support/user.ts'
import { escapeNonAscii } from '../java/properties.ts'
import { type JaasLogin, jaasLogin } from './jaas-login.ts'
import { parseClientConfig } from './properties.ts'
import type { ClientConfig } from './settings.ts'

const pipes = new Map<string, Buffer>()

/** A secret may come from a pipe, which can be read only once. */
function readSettings(file: string): Buffer {
  const bytes = pipes.get(file) ?? readBounded(file, LIMITS.clientSettings)
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) pipes.set(file, bytes)
  return bytes
}

/** Resolves a path against the working directory, as Java does, and falls back to the directory of `file`. */
export function resolveFrom(file: string, path: string): string {
  const siblingPath = resolve(dirname(file), path)
  return !existsSync(path) && existsSync(siblingPath) ? siblingPath : path
}

/** Throws `input.*`. */
export function readClientConfig(file: string): ClientConfig {
  const bytes = readSettings(file)
  const hasByteOrderMark = /^(efbbbf|fffe|feff)/.test(bytes.toString('hex', 0, 3))
  const isUtf16 = bytes.subarray(0, 2).includes(0)
  const latin1 = hasByteOrderMark || isUtf16 ? Buffer.from(escapeNonAscii(decodeText(bytes, file))) : bytes
  return parseClientConfig(latin1, {
    file,
    resolvePath: (path) => resolveFrom(file, path),
    readPassword: (path) => readTextFile(path, LIMITS.password).replace(/\r?\n$/, ''),
  })
}

/** Throws `input.*`. */
export function readJaasLogin(file: string, section: string): JaasLogin {
  const properties = new Map([
    ['user.home', homeDirectory()],
    ['user.name', process.env.USER ?? userName()],
    ['user.dir', process.cwd()],
    ['file.separator', '/'],
    ['/', '/'],
  ])
  return jaasLogin(decodeText(readSettings(file), file), { file, section, properties })
}
