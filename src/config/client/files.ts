/* Reads client properties and JAAS files. */
import { existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { decodeText } from '../../support/decode-text.ts'
import { LIMITS } from '../../support/limits.ts'
import { homeDirectory, userName } from '../../support/user.ts'
import { parseJaas } from '../java/jaas.ts'
import { type JaasLogin, jaasLogin } from './jaas-login.ts'
import { parseClientConfig } from './properties.ts'
import { readCredentialFile } from './read-file.ts'
import type { ClientConfig, JavaTls, MemberFiles } from './settings.ts'

const pipes = new Map<string, Buffer>()

/** A secret may come from a pipe, which can be read only once. */
function readSettings(file: string, memberFiles: MemberFiles | undefined): Buffer {
  if (memberFiles?.contents.has(file)) return readCredentialFile(file, LIMITS.clientSettings, memberFiles)
  const bytes = pipes.get(file) ?? readCredentialFile(file, LIMITS.clientSettings)
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) pipes.set(file, bytes)
  return bytes
}

/** Resolves a path against the working directory, as Java does, and falls back to the directory of `file`. */
export function resolveFrom(file: string, path: string): string {
  const siblingPath = resolve(dirname(file), path)
  return !existsSync(path) && existsSync(siblingPath) ? siblingPath : path
}

/** Throws `input.*`. */
export function readClientConfig(file: string, memberFiles?: MemberFiles): ClientConfig {
  const bytes = readSettings(file, memberFiles)
  const isOnMember = memberFiles?.contents.has(file) === true
  return parseClientConfig(bytes, {
    file,
    resolvePath: (path) => (isOnMember ? resolve(dirname(file), path) : resolveFrom(file, path)),
    readPassword: (path) => readPasswordFile(path, memberFiles),
    memberFiles,
  })
}

/** The password of a store. Throws `input.*`. */
export function readPasswordFile(file: string, memberFiles: MemberFiles | undefined): string {
  return decodeText(readCredentialFile(file, LIMITS.password, memberFiles)).replace(/\r?\n$/, '')
}

/** The stores and their password files. */
export function storePaths(tls: JavaTls | null): readonly string[] {
  const stores = [tls?.keyStore, tls?.trustStore]
  return stores.flatMap((store) => [store?.file, store?.passwordFile]).flatMap((path) => path ?? [])
}

/** An invalid file counts as having the section, so that reading the login reports its fault. Throws `input.*`. */
export function hasJaasSection(file: string, section: string, memberFiles: MemberFiles | undefined): boolean {
  const parsed = parseJaas(readSettings(file, memberFiles).toString())
  return 'error' in parsed || parsed.sections.has(section)
}

/** Throws `input.*`. */
export function readJaasLogin(file: string, section: string, memberFiles?: MemberFiles): JaasLogin {
  const properties = new Map([
    ['user.home', homeDirectory()],
    ['user.name', process.env.USER ?? userName()],
    ['user.dir', process.cwd()],
    ['file.separator', '/'],
    ['/', '/'],
  ])
  return jaasLogin(readSettings(file, memberFiles).toString(), { file, section, properties })
}
