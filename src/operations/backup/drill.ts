/* Starts a real server from a backup, and compares what it serves with the replayed tree. */

import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Catalog } from '../../backup/catalog.ts'
import type { FetchedPointInTime } from '../../backup/fetch.ts'
import { randomId } from '../../backup/repository.ts'
import { heapFlag, treeSizeOf } from '../../datadir/startup/heap.ts'
import { writeRestored } from '../../datadir/write/restored.ts'
import { withMembership } from '../../datadir/write/stored-membership.ts'
import { openInput } from '../../input/open.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { down, up } from '../../sandbox/ensemble.ts'
import { passwordFile } from '../../sandbox/files.ts'
import { locate } from '../../sandbox/locate.ts'
import { findSandbox, type SandboxSpec } from '../../sandbox/state.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { DAY_MS } from '../../support/duration.ts'
import { pipelined } from '../../support/pipelined.ts'
import { plural } from '../../support/plural.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import type { TaskContext } from '../../support/progress.ts'
import { sha256 } from '../../support/sha256.ts'
import { withLiveTree } from '../../znodes/live/source.ts'
import { openOfflineTree } from '../../znodes/offline.ts'
import { isAbsent, type TreeSource, type Znode } from '../../znodes/source.ts'
import { launcherOf } from '../config/joiner/member-files.ts'
import { launcherTexts } from '../snapshot/build/server-settings.ts'
import { restoredTree } from './restored-tree.ts'

export interface DrillOptions extends TaskContext {
  readonly at: PointInTime | undefined
  readonly timeline: number | undefined
  readonly zookeeper: string | undefined
  readonly zookeeperHome: string | undefined
}

/** Sessions, containers and TTL znodes must not expire while the trees are compared. */
const FROZEN_MS = DAY_MS
const CLIENT_TIMEOUT_MS = 40_000
const START_TIMEOUT_MS = 600_000

/** The sandbox is removed afterwards. Throws `environment.*`, `server.*`, and as `restoredTree` does. */
export async function drill(catalog: Catalog, options: DrillOptions): Promise<Check> {
  const { signal, progress } = options
  const installation = await locate({ version: options.zookeeper, home: options.zookeeperHome, progress, signal })
  const scratch = await temporaryDirectory('zkops-drill-', tmpdir())
  const output = join(scratch.directory, 'data')
  const request = { ...options, at: options.at ?? {}, output, zookeeper: installation.version, acceptLoss: false }
  const { fetched, draft } = await restoredTree(catalog, { ...request, sessions: 'keep' })
  try {
    if (draft.refused !== null) return { check: 'drill', ok: false, detail: draft.refused.why }
    const { juteMaxbuffer } = fetched
    const sessions = new Map([...draft.content.sessions.keys()].map((id) => [id, FROZEN_MS]))
    const content = await withMembership({ ...draft.content, sessions }, [], fetched.directory)
    await writeRestored({ content, name: draft.name }, [{ subdirectory: '', files: [] }], {
      ...options,
      output,
      juteMaxbuffer,
    })
    // The server gets only the settings that a restore generates, so the drill fails if they are not enough.
    const files = launcherTexts(draft.required).map(
      ({ text }) => ({ name: 'java.env', bytes: Buffer.from(text) }) as const,
    )
    const flags = [...(launcherOf(files)?.properties ?? [])].map(([property, { value }]) => `-D${property}=${value}`)
    const name = `drill-${randomId().slice(0, 8)}`
    await up({
      installation,
      name,
      members: 1,
      observers: 0,
      standalone: true,
      timeoutMs: START_TIMEOUT_MS,
      progress,
      signal,
      properties: [`dataDir=${output}`],
      jvmFlags: [...flags, `-Dznode.container.checkIntervalMs=${FROZEN_MS}`, heapFlag(treeSizeOf(content.tree))],
    })
    const sandbox = await findSandbox(name)
    try {
      const { count, difference } = await compareWithBackup(sandbox, fetched, options)
      const settings = flags.length === 0 ? '' : ` with ${flags.join(' ')}`
      const server = `ZooKeeper ${installation.version} started from ${hex64(draft.content.zxid)}${settings}`
      const outcome =
        difference === undefined
          ? ` and serves the same data, stats and ACLs for ${plural(count, 'znode')}`
          : `, but ${difference}`
      return { check: 'drill', ok: difference === undefined, detail: server + outcome }
    } finally {
      await down(sandbox, { keepData: false })
    }
  } finally {
    await Promise.all([fetched.remove(), scratch.remove()])
  }
}

async function compareWithBackup(
  sandbox: SandboxSpec,
  fetched: FetchedPointInTime,
  { signal, progress }: TaskContext,
): Promise<TreeComparison> {
  const { juteMaxbuffer } = fetched
  // The expected tree comes from the stored objects, and not from the snapshot that the server has loaded.
  const input = await openInput({ location: fetched.directory, juteMaxbuffer, signal, progress }, 'tree')
  const expected = await openOfflineTree(input)
  const live = {
    connect: `127.0.0.1:${sandbox.servers[0]!.clientPort}`,
    authUser: 'super',
    passwordFile: passwordFile(sandbox),
    timeoutMs: CLIENT_TIMEOUT_MS,
  }
  const context = { signal, prompt: async () => '' }
  return withLiveTree(live, context, { path: '/', sync: false, progress }, (served) => compareServed(expected, served))
}

interface TreeComparison {
  readonly count: number
  /** The first difference. */
  readonly difference: string | undefined
}

/** A server rewrites the membership and the quota statistics when it starts. */
const isServerManaged = (path: string): boolean => /^\/zookeeper\/(config$|quota\/.*zookeeper_stats$)/.test(path)

/** Compares the tree that a server serves with the tree in a backup. */
async function compareServed(expected: TreeSource, served: TreeSource): Promise<TreeComparison> {
  const scan = expected.scan('/')
  const selected = await scan.select((node) => !isServerManaged(scan.path(node)))
  const nodes = selected === 'missing' ? [] : selected
  const hashes: string[] = new Array(nodes.length)
  for await (const { index, bytes } of scan.values(nodes)) hashes[index] = hashOf(bytes)

  const compare = async (index: number): Promise<string | undefined> => {
    const znode = scan.znode(nodes[index])
    const { path } = znode
    const [found, data] = await Promise.all([served.stat(path, { acl: true }), served.data(path)])
    if (isAbsent(found) || isAbsent(data)) return `${path} is ${isAbsent(found) ? found : data}`
    if (hashOf(data) !== hashes[index]) return `the data of ${path} differs`
    const servedFields = fieldsOf(found, served)
    const expectedFields = fieldsOf(znode, expected)
    const field = Object.keys(expectedFields).find((name) => expectedFields[name] !== servedFields[name])
    return field === undefined ? undefined : `the ${field} of ${path} differs`
  }

  // Equal child counts mean that the server has no additional znode.
  for await (const [, difference] of pipelined([...nodes.keys()], compare)) {
    if (difference !== undefined) return { count: nodes.length, difference }
  }
  return { count: nodes.length, difference: undefined }
}

const hashOf = (bytes: Uint8Array | null): string => sha256(bytes ?? '').slice(0, 12)

function fieldsOf(
  { path, type, stat, children, aclRef }: Znode,
  { acls }: TreeSource,
): Readonly<Record<string, unknown>> {
  const text = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString()
  const acl = acls.list(aclRef)?.map(({ perms, scheme, id }) => `${text(scheme)}:${text(id)}:${perms}`)
  return {
    ...stat,
    // Clients see an ephemeralOwner of 0 for container and TTL znodes.
    ephemeralOwner: type === 'ephemeral' ? stat.ephemeralOwner : 0n,
    // A server adds /zookeeper/config when it loads data written by 3.4.
    ...(path === '/zookeeper' ? { cversion: 0 } : { 'number of children': children }),
    ACL: acl?.join(),
  }
}
