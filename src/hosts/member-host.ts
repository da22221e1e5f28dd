/* Runs scripts and reads files on a member's host through its `exec`, or locally if it has none. */
import { isAbsolute } from 'node:path'
import { lastEntries, parseProperties } from '../config/java/properties.ts'
import { addressesOf } from '../net/lookup.ts'
import type { CommandValues } from '../net/remote/command.ts'
import { type InputFault, probeInput } from '../net/remote/input-probe.ts'
import { isCode, ZkopsError } from '../support/errors.ts'
import { LIMITS, tooLarge } from '../support/limits.ts'
import { ownNames } from '../support/own-names.ts'
import { quoted } from '../support/shell-words.ts'
import { changeHost, type HostOutput, queryHost } from './run-script.ts'

/** `run` and `read` throw `stopped.command` if the host is unreachable and `refused.executor` if `exec` is unusable. */
export interface MemberHost {
  run(script: string, input?: string | Uint8Array): Promise<HostOutput>
  /** Throws as `changeHost`. */
  change(action: string, script: string, input?: Uint8Array): Promise<HostOutput>
  read(file: string): Promise<Buffer | 'missing' | 'denied'>
  probeInput(): Promise<InputFault | undefined>
}

/** Exit codes of `readScript`. */
const EXIT_MISSING = 3
const EXIT_TOO_LARGE = 4

/** Whether the host is a loopback address or one of this machine's own names. No name is resolved. */
export const isLocalHost = (host: string): boolean => /^127(\.\d+){3}$/.test(host) || ownNames().has(host)

/**
 * Like `isLocalHost`, but also resolves the name, to recognize an alias or the fully qualified name of this machine.
 */
export async function isThisMachine(host: string): Promise<boolean> {
  if (isLocalHost(host)) return true
  const addresses = await addressesOf(host).catch(() => [])
  return addresses.length > 0 && addresses.every(({ address }) => isLocalHost(address))
}

export function memberHost(exec: string | null, values: CommandValues, signal: AbortSignal): MemberHost {
  const executor = { ...values, exec }
  const run: MemberHost['run'] = (script, input) =>
    queryHost(executor, script, { signal, input }).catch((error) => {
      throw isCode(error, 'server.timeout') ? new ZkopsError('stopped.command', error.message, { cause: error }) : error
    })

  const read: MemberHost['read'] = async (file) => {
    const { exitCode, stdout } = await run(readScript(file))
    if (exitCode === EXIT_TOO_LARGE) throw tooLarge(file, LIMITS.configuration)
    if (exitCode !== 0) return exitCode === EXIT_MISSING ? 'missing' : 'denied'

    // The first line is the size of the file, which reveals output that was cut short or added to.
    const contentStart = stdout.indexOf('\n') + 1
    const announcedBytes = Number(stdout.toString('latin1', 0, contentStart))
    if (announcedBytes === stdout.length - contentStart) return stdout.subarray(contentStart)
    throw new ZkopsError('refused.executor', `${file} of server ${values.id} changed while it was read`, {
      hint: 'Retry. If this happens again, remove whatever filters or adds to the output of exec.',
    })
  }
  return {
    run,
    change: (action, script, input) => changeHost(executor, action, script, { signal, input }),
    read,
    probeInput: () => probeInput(executor, signal),
  }
}

/**
 * Builds a script that prints the size of a file and then its content. A file that cannot be seen counts as missing
 * only if its nearest existing ancestor can be searched. Otherwise the script exits with 1, which means denied.
 */
const readScript = (file: string): string => `f=${quoted(file)}
if [ ! -f "$f" ]; then
  until f=$(dirname -- "$f"); [ -d "$f" ] || [ "\${#f}" -le 1 ]; do :; done
  [ -x "$f" ] && exit ${EXIT_MISSING}
  exit 1
fi
size=$(wc -c < "$f") || exit 1
[ $size -le ${LIMITS.configuration.bytes} ] || exit ${EXIT_TOO_LARGE}
echo $size && cat -- "$f"`

type Directories = Pick<CommandValues, 'dataDir' | 'dataLogDir'>

/** Reads the data directories from a member's zoo.cfg. Each is null if it is unset, relative or cannot be read. */
export async function configuredDirectories(host: MemberHost, config: string | null): Promise<Directories> {
  const bytesOrProblem = config === null ? 'missing' : await host.read(config)
  const entries = typeof bytesOrProblem === 'string' ? undefined : lastEntries(parseProperties(bytesOrProblem))
  const absolutePathAt = (key: string) => {
    const value = entries?.get(key)?.value.trim() ?? ''
    return isAbsolute(value) ? value : null
  }
  return { dataDir: absolutePathAt('dataDir'), dataLogDir: absolutePathAt('dataLogDir') }
}

/** Returns undefined if the file cannot be read or does not contain a number. */
export async function readMyId(host: MemberHost, dataDir: string): Promise<number | undefined> {
  const bytesOrProblem = await host.read(`${dataDir}/myid`)
  const id = typeof bytesOrProblem === 'string' ? undefined : /^\s*\+?(\d+)(\s|$)/.exec(bytesOrProblem.toString())?.[1]
  return id === undefined ? undefined : Number(id)
}
