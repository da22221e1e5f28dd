/*
 * Credentials in ClickHouse's distributed DDL queue, and in the definitions that it stores.    ClickHouse: DDLLogEntry
 *
 *   entry => 'version: ' N LF 'query: ' escaped LF …
 */
import { isCredentialName } from '../../../support/secrets.ts'
import { hasInlineCredential, type Verdict } from './settings.ts'

const ENTRY_PATH = /\/query-\d+(?![\w/])/
const QUEUE_PATH = /\/(task_queue|ddl)\//
const ENTRY = /^(?:version: \d+\n)?query: (.*)/
const STATEMENT = /^\s*(CREATE|ATTACH|ALTER|DROP|DETACH|RENAME|TRUNCATE|OPTIMIZE)\s/i
const DEFINITION = /^(ATTACH|CREATE DICTIONARY|CREATE NAMED COLLECTION) /
const DATABASE_DEFINITION = /^\s*(CREATE|ATTACH)\s+DATABASE\b/i

const KEY_OR_TOKEN_NAME = /^key$|_token$/i
const AUTHORIZATION_HEADER = /^'(Bearer|Basic) \S+'$/
/** Matches the tokens `''` and `'[HIDDEN]'`, and a lone quote. */
const EMPTY_OR_MASKED_STRING = /^('.?|'\[HIDDEN\]')$/
/** A string, a quoted identifier, a word or one other character. A lone quote starts a string that does not end. */
const TOKEN = /'[^'\\]*(?:(?:\\.|'')[^'\\]*)*'|`[^`]*`|"[^"]*"|\w+|\S/gs

/**
 * The positions, from 0, at which a table engine or function may take a credential, by its name in lower case. For
 * example, it is 4 in `mysql('host:port', 'database', 'table', 'user', 'password')`. Some have two signatures.
 */
const CREDENTIAL_POSITIONS: ReadonlyMap<string, readonly number[]> = new Map([
  ['mysql', [4]],
  ['materializemysql', [4]],
  ['materializedmysql', [4]],
  ['postgresql', [4]],
  ['materializepostgresql', [4]],
  ['materializedpostgresql', [4]],
  ['mongodb', [4]],
  ['redis', [4, 2]],
  ['remote', [4, 3]],
  ['remotesecure', [4, 3]],
  ['azureblobstorage', [4]],
  ['azurequeue', [4]],
  ['externaldistributed', [5]],
  ['azureblobstoragecluster', [5]],
  ['icebergazure', [5]],
  ['icebergazurecluster', [5]],
  ['deltalakeazure', [5]],
  ['deltalakeazurecluster', [5]],
  ['encrypt', [2]],
  ['decrypt', [2]],
  ['tryencrypt', [2]],
  ['trydecrypt', [2]],
  ['aes_encrypt_mysql', [2]],
  ['aes_decrypt_mysql', [2]],
  ['ytsaurus', [2]],
])
/** A database engine has no argument for the table. */
const DATABASE_POSITION = 3
/** These take a URL, and then either a key pair or a format. */
const OBJECT_STORE = /^(s3|s3queue|gcs|oss|cosn|hudi|iceberg(s3)?|deltalake(s3)?|datalakecatalog)(cluster)?$/
const FORMAT_OR_NOSIGN =
  /^'?(NOSIGN|auto|(CSV|TSV|TSKV|TabSep|JSON|Parquet|ORC|Avro|Arrow|Native|Values|Line|Raw|Row)[A-Za-z]*)'?$/i

/** Whether an entry of the DDL queue, such as /clickhouse/task_queue/ddl/query-0000000001, contains a credential. */
export function ddlVerdict(text: string, path: string): Verdict {
  if (!ENTRY_PATH.test(path)) return false
  const escapedQuery = ENTRY.exec(text)?.[1]
  if (escapedQuery !== undefined) return statementVerdict(unescapeQuery(escapedQuery))
  if (STATEMENT.test(text)) return statementVerdict(text)
  // Another application may use the same name for its sequential znodes.
  return QUEUE_PATH.test(path) ? 'unparsable' : false
}

function unescapeQuery(escapedQuery: string): string {
  return escapedQuery.replace(/\\(.)/g, (_, char: string) => (/[nrt]/.test(char) ? ' ' : char))
}

/** A table of a Replicated database, a user or a named collection. Other applications use the same paths. */
export function definitionVerdict(text: string): Verdict {
  return DEFINITION.test(text) ? statementVerdict(text) : false
}

function statementVerdict(query: string): Verdict {
  const tokens: readonly string[] = query.match(TOKEN) ?? []
  const isDatabase = DATABASE_DEFINITION.test(query)
  if (tokens.some((_, at) => isNamedSecret(tokens, at) || hasSecretArgument(tokens, at, isDatabase))) return true
  const hasUnterminatedString = tokens.includes("'")
  return hasUnterminatedString ? 'unparsable' : false
}

/** ClickHouse writes `[HIDDEN]` where it has masked a value itself. */
function isNonEmptyString(token: string | undefined): boolean {
  return token !== undefined && token.length > "''".length && token.startsWith("'") && token !== "'[HIDDEN]'"
}

/** Such as `IDENTIFIED BY 'x'`, `PASSWORD 'x'`, `kafka_sasl_password = 'x'` and a URL with a password. */
function isNamedSecret(tokens: readonly string[], at: number): boolean {
  if (!isNonEmptyString(tokens[at])) return false
  const nameAt = tokens[at - 1] === '=' ? at - 2 : at - 1
  const name = tokens[nameAt] ?? ''
  if (/^BY$/i.test(name)) return tokens.lastIndexOf('IDENTIFIED', at) >= 0 || tokens.lastIndexOf('identified', at) >= 0
  if (KEY_OR_TOKEN_NAME.test(name)) return true
  return isCredentialName(name) || hasInlineCredential(tokens[at]!) || AUTHORIZATION_HEADER.test(tokens[at]!)
}

function hasSecretArgument(tokens: readonly string[], at: number, isDatabase: boolean): boolean {
  if (tokens[at + 1] !== '(') return false
  const name = tokens[at]!.toLowerCase()
  const argumentsStart = at + 2
  if (OBJECT_STORE.test(name)) return hasKeyPair(name, argumentsAt(tokens, argumentsStart))
  const positions = CREDENTIAL_POSITIONS.get(name)
  if (positions === undefined) return false

  const callArguments = argumentsAt(tokens, argumentsStart)
  const secretPositions = isDatabase ? [DATABASE_POSITION] : positions
  return secretPositions.some((position) => hasValue(callArguments[position]))
}

/** The arguments of an object store are `[cluster,] url, accessKey, secretKey`, unless a format follows the URL. */
function hasKeyPair(functionName: string, callArguments: readonly (readonly string[])[]): boolean {
  const urlPosition = functionName.endsWith('cluster') ? 1 : 0
  const [accessKey, secretKey] = callArguments.slice(urlPosition + 1)
  return hasValue(secretKey) && !FORMAT_OR_NOSIGN.test(accessKey?.[0] ?? '')
}

function hasValue(argument: readonly string[] | undefined): boolean {
  if (argument === undefined) return false
  // Old releases accept an identifier in place of a string.
  if (argument.length === 1) return !EMPTY_OR_MASKED_STRING.test(argument[0]!)
  // A named argument is classified by its name instead.
  return argument[1] !== '=' && argument.some(isNonEmptyString)
}

/** Credentials always occur within this many tokens of the start of an argument list. */
const MAX_ARGUMENT_TOKENS = 500

/** Splits an argument list at its top-level commas, and returns the tokens of each argument. */
function argumentsAt(tokens: readonly string[], from: number): readonly (readonly string[])[] {
  const list: string[][] = [[]]
  let depth = 0
  for (const token of tokens.slice(from, from + MAX_ARGUMENT_TOKENS)) {
    if (token === '(' || token === '[') depth++
    else if (token === ')' || token === ']') depth--
    if (depth < 0) break
    if (token === ',' && depth === 0) list.push([])
    else list.at(-1)!.push(token)
  }
  return list
}
