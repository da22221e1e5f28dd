/* Finds the secrets and data files of a member that every user of its host can read. */

import { dirname } from 'node:path'
import { type Member, settingOf } from '../../config/member.ts'
import { lintFinding } from '../../config/rules/rule.ts'
import { secretSettings } from '../../config/secret-settings.ts'
import { jaasPath } from '../../config/security/login-section.ts'
import type { MemberHost } from '../../hosts/member-host.ts'
import type { Finding } from '../../support/finding.ts'
import { call } from '../../support/shell-words.ts'

/** `kind` is the name of the shell function that tests the path. */
interface PrivatePath {
  readonly kind: 'secret' | 'login' | 'data'
  readonly path: string
  readonly key: string
}

interface MemberPlace {
  readonly host: MemberHost
  /** What precedes the paths of the member's files, such as `zk1:`. */
  readonly prefix: string
  readonly dataDir: string | undefined
  readonly dataLogDir: string | undefined
}

const STORE_KEYS = ['ssl.', 'ssl.quorum.'].flatMap((prefix) =>
  ['keyStore.passwordPath', 'trustStore.passwordPath', 'keyStore.location'].map((name) => prefix + name),
)

/** A file is open to all if its mode says so, and all may enter every directory above it. */
const FUNCTIONS = `
secret() {
  path=$(readlink -f -- "$1") && [ -n "$(find "$path" -maxdepth 0 -type f -perm -004)" ] || return 1
  while path=\${path%/*}; [ -n "$path" ]; do [ -n "$(find "$path" -maxdepth 0 -perm -001)" ] || return 1; done
}
login() { secret "$1" && grep -qE "(password|user_[^=]*)[[:space:]]*=" "$1"; }
data() { secret "$(find "$1/" -maxdepth 1 -perm -004 \\( -name "log.*" -o -name "snapshot.*" \\) ! -name snapshot.0 | head -n 1)"; }`

export async function readableFileFindings(member: Member, place: MemberPlace): Promise<readonly Finding[]> {
  const paths = privatePaths(member, place)
  if (paths.length === 0) return []
  const tests = paths.map(({ kind, path }, i) => `if ${call(kind, path)} 2>/dev/null; then echo "open ${i}"; fi`)
  const { stdout } = await place.host.run([FUNCTIONS, ...tests].join('\n'))
  const lines = stdout.toString().split('\n')
  return paths.filter((_, i) => lines.includes(`open ${i}`)).map((path) => findingFor(path, member, place))
}

function privatePaths(member: Member, { prefix, dataDir, dataLogDir }: MemberPlace): readonly PrivatePath[] {
  const paths = new Map<string, PrivatePath>()
  const add = (kind: PrivatePath['kind'], path: string | undefined, key: string): void => {
    // config.secret-flag reports the arguments of a process.
    if (path && !path.startsWith('/proc/') && !paths.has(path)) paths.set(path, { kind, path, key })
  }
  for (const { file, key } of secretSettings(member)) add('secret', file.slice(prefix.length), key)
  for (const key of STORE_KEYS) add('secret', settingOf(member, key)?.value, key)
  add('login', jaasPath(member), 'java.security.auth.login.config')
  add('data', dataDir && `${dataDir}/version-2`, 'dataDir')
  add('data', dataLogDir && `${dataLogDir}/version-2`, 'dataLogDir')
  return [...paths.values()]
}

function findingFor({ kind, path, key }: PrivatePath, member: Member, { prefix }: MemberPlace): Finding {
  const closeDirectory = (directory: string): string =>
    `Check that the server's user owns the directory, and run on its host: ${call('chmod', 'o-rwx', directory)}`
  if (kind !== 'data') {
    const file = prefix + path
    const isRewritten = file === member.file && settingOf(member, 'reconfigEnabled')?.value.toLowerCase() === 'true'
    const remedy = `With reconfig, the server replaces this file and resets its mode. ${closeDirectory(dirname(path))}`
    const details = { file, key, ...(isRewritten && { remedy }) }
    return lintFinding('config.world-readable', 'MEDIUM', `${file} is world-readable`, details)
  }
  const message = `every user of the host can read the data files in ${path}, whatever the ACLs of the znodes`
  return lintFinding('config.data-readable', 'MEDIUM', message, {
    file: member.file,
    key,
    remedy: closeDirectory(path),
  })
}
