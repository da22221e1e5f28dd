/* Reads the files that flags name through the address, if they cannot be read on this machine. */

import { constants } from 'node:fs'
import { isAbsolute, posix, resolve } from 'node:path'
import { readClientConfig, storePaths } from '../../config/client/files.ts'
import type { ClientConfig, MemberFiles } from '../../config/client/settings.ts'
import type { TargetBase } from '../../config/inventory/build-target.ts'
import type { LiveOptions } from '../../config/inventory/target.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { isAccessible } from '../../support/file-status.ts'
import { commandSignal } from '../../support/shutdown.ts'
import { addressedHost } from './host.ts'
import { MemberReader } from './member-reader.ts'

interface NamedFiles {
  readonly client: ClientConfig | undefined
  readonly memberFiles: MemberFiles | undefined
}

/** Throws `input.*` for the properties file, and the failures of `exec`. The other files fail when they are used. */
export async function readNamedFiles(base: TargetBase, options: LiveOptions): Promise<NamedFiles> {
  const { clientConfig, jaas, passwordFile, tlsCa, tlsCert, tlsKey } = options
  const host = addressedHost(base)
  const reader = host && new MemberReader(host, commandSignal())
  const fetchUnlessLocal = (paths: readonly (string | null | undefined)[]) =>
    reader &&
    fetchAsFallback(
      reader,
      paths.flatMap((path) => path ?? []),
    )

  await fetchUnlessLocal([clientConfig, jaas, passwordFile, tlsCa, tlsCert, tlsKey])
  if (clientConfig === undefined) return { client: undefined, memberFiles: reader }

  const client = readClientConfig(clientConfig, reader)
  const paths = [...storePaths(client.tls), ...(jaas === undefined && client.jaas !== null ? [client.jaas] : [])]
  // A path in a member's file is never looked up on this machine.
  await (reader?.contents.has(clientConfig) ? reader.fetch(paths) : fetchUnlessLocal(paths))
  return { client, memberFiles: reader }
}

/** A relative path is one of this machine, so only --sudo can help with it. */
async function fetchAsFallback(reader: MemberReader, paths: readonly string[]): Promise<void> {
  const { host, contents } = reader
  const wanted = paths.filter((path) => !isAccessible(path, constants.R_OK) && (host.isLocal || isAbsolute(path)))
  const onHost = (path: string): string => (host.isLocal ? resolve(path) : posix.normalize(path))
  await reader.fetch(wanted.map(onHost))
  for (const path of wanted) {
    const content = contents.get(onHost(path))!
    const isMissingOnBoth = !host.isLocal && isCode(content, 'input.missing')
    const message = `${path} cannot be read on this machine, and does not exist on ${host.name}`
    contents.set(
      path,
      isMissingOnBoth ? new ZkopsError('input.missing', message, { hint: 'Check the path.' }) : content,
    )
  }
}
