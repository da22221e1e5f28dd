/* Finds secrets on the command line so that errors can redact them. Most are passed in place of a file name. */

import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { SECRET_PARAMETER, SECRET_WORD } from '../support/secrets.ts'

export interface SecretArgument {
  readonly text: string
  /** The flag or variable that expects a file name, if the text is its value. */
  readonly expectsFile?: string
}

export interface Invocation {
  /** The id of the command, if it is known. */
  readonly command?: string | undefined
  readonly argv: readonly string[]
  readonly environment: Readonly<Record<string, string | undefined>>
}

const PASSWORD_FILE = /^--([\w-]+-)?password-file$/
const KEY_FILE = /^(--(identity|jaas|(admin-)?(tls-key|client-config))|ZKOPS_BACKUP_IDENTITY)$/
/** Flags of other tools. No zkops flag takes a secret, so these always cause a usage error. */
const SECRET_FLAG = new RegExp(String.raw`^--?(?:[\w.-]*[.-])?(?:${SECRET_WORD}|auth|digest)$`, 'i')

/** Patterns that are matched in any text, because secrets can also come from the inventory. Group 1 is the secret. */
export const KEY_PATTERNS: readonly RegExp[] = [
  // An age identity.
  /(AGE-(?:SECRET-KEY|PLUGIN)-[0-9A-Z-]{16,})/gi,
  // The body of a PEM key, also with escaped line breaks.
  /-----BEGIN [A-Z ]*PRIVATE KEY-----((?:[\w+/=\s:,]|\\[nr]|-(?!-))+)(?=-----END)/g,
  // A JAAS entry: password="SECRET" or user_NAME="SECRET".
  /\b(?:password|user_\w+)\s*=\s*\\?"((?:[^"\\]|\\[^"])+)/gi,
]

const ARGUMENT_PATTERNS: readonly RegExp[] = [
  ...KEY_PATTERNS,
  // A Java property, such as -Dssl.keyStore.password=SECRET.
  /^(?:--[\w-]+=|-D)?[\w.]*password[=\s]\s*(.+)$/gis,
  // A secret's name and its value, as in a URL query or in JSON.
  new RegExp(String.raw`(?:${SECRET_WORD}|${SECRET_PARAMETER})["']?\s*[=:]\s*["']?([^\s"';&]+)`, 'gi'),
  // USER:SECRET@HOST.
  /(?:^|[=,]|:\/\/)[^\s/:@=,]*:(?!\/\/)(\S+)@/g,
  // digest:USER:SECRET.
  /\bdigest:[^:\s]+:([^:\s]+)/g,
]

const FILE_NAME = /^[\p{L}\d_.@~+/ -]+$/u
/** An age key, a PEM delimiter or a long run of Base64. */
const KEY_MATERIAL = /AGE-(SECRET|PLUGIN)|-----|[A-Za-z\d+]{32}/i
/** At least two lowercase components below /, ./, ../ or ~/. */
const NESTED_PATH = /^(\.{0,2}|~)(\/[a-z\d_.-]+){2,}$/
const EXTENSION = /\.(txt|pw|pass|passwd|password|key|pem|conf|cfg|properties|jaas|age)$/

/** A password can be any string, so it is treated as a file name only if it clearly looks like one. */
function isFileName(value: string, isPassword: boolean): boolean {
  if (existsSync(value)) return true
  if (!FILE_NAME.test(value) || KEY_MATERIAL.test(value)) return false
  if (!isPassword || EXTENSION.test(value)) return true
  if (NESTED_PATH.test(value)) return true
  const hasDirectory = /^.+\/./.test(value)
  return hasDirectory && existsSync(dirname(value))
}

export const matchesOf = (text: string, patterns: readonly RegExp[]): string[] =>
  patterns.flatMap((pattern) => [...text.matchAll(pattern)].map((match) => match[1]!))

/** Pairs each flag with the argument that would be its value. */
function flagValues(argv: readonly string[]): (readonly [flag: string, value: string])[] {
  return argv.flatMap((word, index) => {
    const [, flag, attachedValue] = /^(--?[\w.-]+)(?:=(.*))?$/s.exec(word) ?? []
    const value = attachedValue ?? argv[index + 1]
    return flag === undefined || value === undefined ? [] : [[flag, value] as const]
  })
}

/** `name` is a flag or an environment variable. */
function secretInValue(name: string, value: string): SecretArgument | undefined {
  const isNextFlag = /^--[a-z]/.test(value)
  if (value === '' || value === '-' || isNextFlag) return undefined
  if (PASSWORD_FILE.test(name) || KEY_FILE.test(name)) {
    return isFileName(value, PASSWORD_FILE.test(name)) ? undefined : { text: value, expectsFile: name }
  }
  if (SECRET_FLAG.test(name)) return { text: value }
  // The flag takes only a name, but users of zkCli.sh pass USER:PASSWORD.
  if (name.endsWith('auth-user') && /:./.test(value)) return { text: value.slice(value.indexOf(':') + 1) }
  return undefined
}

export function secretArguments({ argv, environment }: Invocation): SecretArgument[] {
  const identity = ['ZKOPS_BACKUP_IDENTITY', environment.ZKOPS_BACKUP_IDENTITY ?? ''] as const
  const secrets = [...flagValues(argv), identity]
    .map(([name, value]) => secretInValue(name, value))
    .filter((secret) => secret !== undefined)

  const variables = [
    environment.AWS_ENDPOINT_URL,
    environment.AWS_ENDPOINT_URL_S3,
    environment.ZKOPS_ENSEMBLE,
    environment.ZKOPS_CONNECT,
  ]
  const embeddedSecrets = [...argv, ...variables].flatMap((word) => matchesOf(word ?? '', ARGUMENT_PATTERNS))
  return [...secrets, ...embeddedSecrets.map((text) => ({ text }))]
}
