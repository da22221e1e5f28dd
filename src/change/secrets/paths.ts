/* Reads and sets the owners and modes that decide who can read a member's zoo.cfg. */

import { posix } from 'node:path'
import type { Account } from '../../datadir/access/permissions.ts'
import type { MemberHost } from '../../hosts/member-host.ts'
import { ZkopsError } from '../../support/errors.ts'
import { call, quoted } from '../../support/shell-words.ts'

export interface PathState {
  /** Without symbolic links. */
  readonly path: string
  readonly uid: number
  readonly gid: number
  readonly mode: number
}

export interface ConfigPaths {
  /** Each is undefined if it does not exist. */
  readonly file: PathState | undefined
  /** The directory in which the server rewrites the file. If zoo.cfg is a link, that of the link. */
  readonly directory: PathState | undefined
  /** All users can enter the directories that lead to the file, and the directory itself. */
  readonly isFileReachable: boolean
  readonly isDirectoryReachable: boolean
  /** The user of `exec`. */
  readonly callerUid: number
  /** The accounts of the Java processes whose arguments name a file in the directory, such as a broker's. */
  readonly directoryUsers: readonly Account[]
}

const inspectScript = (file: string): string => `named=${quoted(posix.dirname(file))}
file=$(readlink -f -- ${quoted(file)}); dir=$(readlink -f -- "$named")
entered() { case $(ls -ld -- "$1") in ?????????[xt]*) [ "$1" = / ] || entered "$(dirname -- "$1")" ;; *) false ;; esac; }
echo "caller $(id -u)"
[ -f "$file" ] && stat -c "file %u %g %a %n" -- "$file" && entered "$(dirname -- "$file")" && echo reachable file
[ -d "$dir" ] || exit 0
stat -c "directory %u %g %a %n" -- "$dir" && entered "$dir" && echo reachable directory
for name in $(grep -lx java /proc/[0-9]*/comm 2>/dev/null); do
  tr "\\0" " " <"\${name%comm}cmdline" | grep -qF -e "$named/" -e "$dir/" &&
    echo user $(sed -n -E "s/^[UG]id:[^0-9]*([0-9]+).*/\\1/p; s/^Groups://p" "\${name%comm}status")
done 2>/dev/null`

/** Throws the failures of `exec`. */
export async function inspectPaths(host: MemberHost, file: string): Promise<ConfigPaths> {
  const lines = (await host.run(inspectScript(file))).stdout.toString().split('\n')
  const values = (name: string): readonly string[] =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1))
  return {
    file: stateOf(values('file')[0]),
    directory: stateOf(values('directory')[0]),
    isFileReachable: values('reachable').includes('file'),
    isDirectoryReachable: values('reachable').includes('directory'),
    callerUid: Number(values('caller')[0]),
    directoryUsers: values('user').map(accountOf),
  }
}

function stateOf(line: string | undefined): PathState | undefined {
  if (line === undefined) return undefined
  const [uid, gid, mode, ...words] = line.split(' ')
  return { path: words.join(' '), uid: Number(uid), gid: Number(gid), mode: Number.parseInt(mode!, 8) }
}

function accountOf(line: string): Account {
  const [uid, ...groups] = line.split(' ').map(Number)
  return { uid: uid!, groups }
}

/** Fails the script unless the change has taken effect. */
function confirmScript(path: string, modeDigits: string): string {
  const complaint = quoted(`${path} has kept its mode or owner`)
  return `{ [ "$(stat -L -c %a -- ${quoted(path)})" = ${modeDigits} ] || { echo ${complaint} >&2; false; }; }`
}

/** Throws `stopped.command`. */
export async function setDirectory(host: MemberHost, { path, uid, gid, mode }: PathState, name: string): Promise<void> {
  const digits = mode.toString(8)
  const script = `${call('set_directory', path, `${uid}:${gid}`, digits)} && ${confirmScript(path, digits)}`
  await host.change(`set the mode of ${path} of ${name}`, script)
}

/**
 * Replaces a file with a copy that has this mode, so that a reader who has it open sees no later content. Without a
 * `uid`, it keeps its owner and group. A missing file is skipped. Throws `stopped.command`.
 */
export async function setFile(
  host: MemberHost,
  { path, mode, uid, gid }: Pick<PathState, 'path' | 'mode'> & Partial<PathState>,
  name: string,
): Promise<void> {
  const action = `set the mode of ${path} of ${name}`
  const bytes = await host.read(path)
  if (bytes === 'missing') return
  if (bytes === 'denied') throw new ZkopsError('stopped.command', `cannot ${action}: permission denied`)
  const owner = uid === undefined ? '' : `${uid}:${gid}`
  const digits = mode.toString(8)
  const script = `${call('write_file', path, owner, digits, bytes.length)} && ${confirmScript(path, digits)}`
  await host.change(action, script, bytes)
}
