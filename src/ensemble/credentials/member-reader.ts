/* Reads the files of a login on a member's host, into memory. templates/exec/client.sh withholds the servers' keys. */

import type { MemberFiles } from '../../config/client/settings.ts'
import { installationLibrary } from '../../datadir/installation/script.ts'
import { queryHost } from '../../hosts/run-script.ts'
import { type Section, utf8 } from '../../net/remote/frame.ts'
import { packagedScript } from '../../net/remote/script.ts'
import { NEEDS_ROOT } from '../../support/advice.ts'
import { ZkopsError } from '../../support/errors.ts'
import { LIMITS, tooLarge } from '../../support/limits.ts'
import type { CredentialHost } from './host.ts'

export interface LauncherPlace {
  /** The path of zkServer.sh, or empty if it is unknown. */
  readonly launcher: string
  readonly variables: Readonly<Record<string, string>>
}

/** All methods throw `input.unreadable` if zoo.cfg cannot be read, and the failures of `exec`. */
export class MemberReader implements MemberFiles {
  readonly host: CredentialHost
  readonly contents = new Map<string, Buffer | ZkopsError>()
  /** Key stores of the server that neither zoo.cfg nor its command line has to name. */
  readonly serverKeys: string[] = []
  readonly #signal: AbortSignal

  constructor(host: CredentialHost, signal: AbortSignal) {
    this.host = host
    this.#signal = signal
  }

  async locateLauncher(): Promise<LauncherPlace> {
    const sections = await this.#run('locate', [])
    const variables = sections.filter(({ kind, body }) => kind === 'variable' && body.trim() !== '')
    return {
      launcher: sections.find(({ kind }) => kind === 'launcher')?.detail ?? '',
      variables: Object.fromEntries(variables.map(({ detail, body }) => [detail, utf8(body).trim()])),
    }
  }

  /** Adds the files at these absolute paths to `contents`. With `check`, a readable file gets an empty content. */
  async fetch(paths: readonly string[], action: 'read' | 'check' = 'read'): Promise<void> {
    const newPaths = [...new Set(paths)].filter((path) => !this.contents.has(path))
    if (newPaths.length === 0) return
    const sections = (await this.#run(action, newPaths)).filter(({ kind }) => kind === 'file')
    for (const [i, path] of newPaths.entries()) {
      const { detail: status = 'denied', body = '' } = sections[i] ?? {}
      this.contents.set(path, status === 'read' ? Buffer.from(body, 'latin1') : this.#fileError(path, status))
    }
  }

  async #run(action: string, paths: readonly string[]): Promise<readonly Section[]> {
    const { executor, config } = this.host
    const args = [config, action, `${LIMITS.certificate.bytes}`, this.serverKeys.join('\n'), ...paths]
    const script = `${installationLibrary()}\n${packagedScript('client')}`
    const { sections } = await queryHost(executor, script, { signal: this.#signal, args })
    if (sections.some(({ kind }) => kind === 'unreadable')) throw this.#fileError(config, 'denied')
    return sections
  }

  #fileError(path: string, status: string): ZkopsError {
    const file = `${path} on ${this.host.name}`
    if (status === 'large') return tooLarge(file, LIMITS.certificate)
    if (status === 'missing') return new ZkopsError('input.missing', `${file} does not exist`)
    if (status !== 'key') {
      return new ZkopsError('input.unreadable', `${file} cannot be read: permission denied`, { hint: NEEDS_ROOT })
    }
    return new ZkopsError('input.tls', `${file} has the server's own key, which zkops does not use`, {
      hint: 'Issue a certificate for clients, and name it in CLIENT_JVMFLAGS or in --client-config.',
    })
  }
}
