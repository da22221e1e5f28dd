/* A member on another host or in a container as the source of a backup. */

import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { locateDirectories } from '../../../hosts/survey/locate-directories.ts'
import { type MemberLocation, openLocated } from '../../../input/member/open.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { noProgress } from '../../../support/progress.ts'
import { listDirectories, pathOf } from './local.ts'
import { Scratch } from './scratch.ts'
import type { Source } from './source.ts'

/**
 * A member whose files are read through its `exec`. Every listing is a new mirror, so the files in use never change.
 * Throws `usage`, `input.*`, `stopped.*`, `server.*` and `refused.executor`.
 */
export async function memberSource(server: InventoryServer, signal: AbortSignal): Promise<Source> {
  const located = { server, ...(await locateDirectories(server, signal)) }
  const options = { juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, signal, progress: noProgress, mayEvict: false }
  const scratch = new Scratch()
  const copies: MemberLocation[] = []
  return {
    label: `${server.host}:${located.dataDir}`,
    // The host's own name is the same on every route to it. A container gets a new one when it is replaced.
    host: containerOf(server) === undefined ? located.survey.hostname || undefined : undefined,
    async list() {
      copies.push(...(await openLocated([located], { ...options, reuse: copies.at(-1)?.remote }).catch(asStopped)))
      const { layout } = copies.at(-1)!
      const listing = await listDirectories(layout, layout, server.id)
      if (listing.logs.length > 0 || located.dataLogDir !== null) return listing
      throw new ZkopsError('input.no-logs', `${layout.logs} of server ${server.id} contains no transaction logs`, {
        hint: 'Set dataLogDir or config for the server in zkops.yaml.',
      })
    },
    async open(file) {
      const { layout, remote } = copies.at(-1)!
      const path = pathOf(layout, file)
      return (await remote.mirror.fetchFrom(path).catch(asStopped)) ? scratch.readable(path, file, signal) : undefined
    },
    isRunning: async () => false,
    async close() {
      await Promise.all([scratch, ...copies.map(({ remote }) => remote)].map((temporary) => temporary.remove()))
    },
  }
}

/** Unlike a command that only reads, a backup can be resumed after a failure of `exec`. */
function asStopped(error: unknown): never {
  throw error instanceof ZkopsError && error.code === 'server.refused' ? error.cause : error
}
