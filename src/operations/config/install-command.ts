/* The shell commands that run a generated install script on its host. */
import { basename, resolve } from 'node:path'
import { hostKind } from '../../config/topology.ts'
import { quoted } from '../../support/shell-words.ts'

/** scp parses a leading dash as an option and a colon as a host separator, and does not copy "." under its real name. */
const AMBIGUOUS_FOR_SCP = /^-|:|(^|\/)\.\.?\/*$/
const TRAILING_SLASHES = /(?<=.)\/+$/

export interface Destination {
  /** The directory with the script, on this machine. */
  readonly directory: string
  readonly host: string
}

export interface ScriptCall extends Destination {
  readonly script: string
  readonly args?: readonly string[]
  /** Shell text that runs on the host if the script succeeds. */
  readonly followUp?: string
}

/** Installs a member's directory and starts the server. */
export function installCommand({ unit, ...destination }: Destination & { readonly unit: string }): string {
  const followUp = `sudo systemctl enable --now ${quoted(unit)}`
  return scriptCommand({ ...destination, script: 'install.sh', followUp })
}

/** Runs shell text on a host, with a terminal for sudo's password prompt. */
export function commandOn(host: string, command: string): string {
  return hostKind(host) === 'loopback' ? command : `ssh -t ${quoted(host)} ${quoted(command)}`
}

export function scriptCommand({ script, args = [], followUp, ...destination }: ScriptCall): string {
  return copyAndRun(destination, (path) => {
    const words = [`${path}/${script}`, ...args].map(quoted)
    return `sudo sh ${words.join(' ')}${followUp === undefined ? '' : ` && ${followUp}`}`
  })
}

/** Copies the directory to the host, and runs the shell text that `command` returns for its path there. */
export function copyAndRun({ directory, host }: Destination, command: (path: string) => string): string {
  const source = AMBIGUOUS_FOR_SCP.test(directory) ? resolve(directory) : directory.replace(TRAILING_SLASHES, '')
  const run = (path: string): string => command(path.startsWith('-') ? `./${path}` : path)
  if (hostKind(host) === 'loopback') return run(source)
  const destination = `${host.includes(':') ? `[${host}]` : host}:`
  return `scp -r ${quoted(source)} ${quoted(destination)} && ${commandOn(host, run(basename(source)))}`
}
