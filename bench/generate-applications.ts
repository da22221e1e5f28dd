/* Synthetic trees in the layouts of real applications. */
import { closeSync, openSync, writeSync } from 'node:fs'
import { OPEN_ACL } from '../src/formats/snapshot/acls.ts'
import { createSnapshotKernel } from '../src/formats/snapshot/kernel/create.ts'
import { snapshotWriter } from '../src/formats/snapshot/writer.ts'
import { encodeNode } from '../test/helpers/builders/encode.ts'

/** Parents come first. */
export type Entry = readonly [path: string, data?: string | Uint8Array, ephemeral?: boolean, creates?: number]

const SESSION = 0x100004bec300000n
const PARTITIONS_PER_TOPIC = 50
const json = JSON.stringify

export function* kafkaTree(root: string, partitions: number): Generator<Entry> {
  const directories = ['', '/brokers', '/brokers/ids', '/brokers/topics', '/cluster', '/config', '/config/topics']
  for (const directory of directories) yield [root + directory]
  yield [`${root}/cluster/id`, json({ version: '1', id: 'synthetic' })]
  yield [`${root}/controller_epoch`, '1']
  yield [`${root}/controller`, json({ version: 2, brokerid: 1, kraftControllerEpoch: -1 }), true]
  for (const id of [1, 2, 3]) {
    yield [`${root}/brokers/ids/${id}`, json({ version: 5, endpoints: [`PLAINTEXT://broker-${id}:9092`] }), true]
  }
  const replicas = [1, 2, 3]
  const assignment = Object.fromEntries(Array.from({ length: PARTITIONS_PER_TOPIC }, (_, i) => [i, replicas]))
  const state = json({ controller_epoch: 1, leader: 1, version: 1, leader_epoch: 0, isr: replicas })
  for (let topic = 0; topic < partitions / PARTITIONS_PER_TOPIC; topic++) {
    const path = `${root}/brokers/topics/topic-${topic}`
    yield [`${root}/config/topics/topic-${topic}`, json({ version: 1, config: {} })]
    yield [path, json({ version: 3, topic_id: `id-${topic}`, partitions: assignment })]
    yield [`${path}/partitions`]
    for (let partition = 0; partition < PARTITIONS_PER_TOPIC; partition++) {
      yield [`${path}/partitions/${partition}`]
      yield [`${path}/partitions/${partition}/state`, state]
    }
  }
}

/** Per million znodes: Kafka with 250,000 partitions, a queue of 200,000 items, 500 locks, 100 services, and settings. */
function* applicationTree(nodes: number): Generator<Entry> {
  const suffix = (i: number): string => String(i).padStart(10, '0')
  const uuid = (i: number): string => `00000000-0000-4000-8000-${String(i).padStart(12, '0')}`
  for (const path of ['', '/zookeeper', '/zookeeper/quota', '/jobs', '/locks', '/services', '/settings']) yield [path]
  yield* kafkaTree('/kafka', nodes / 4)
  for (let i = 0; i < nodes / 5; i++)
    yield [`/jobs/queue-${suffix(i)}`, Uint8Array.of(0, 1, 0, 1, 1, 0, 0, 0, 1, 97, 2)]
  for (let lock = 0; lock < nodes / 2000; lock++) {
    yield [`/locks/lock${lock}`]
    for (let i = 0; i < 3; i++) yield [`/locks/lock${lock}/_c_${uuid(i)}-lock-${suffix(i)}`, '10.0.0.1', true]
  }
  for (let service = 0; service < nodes / 10_000; service++) {
    const name = `service-${service}`
    yield [`/services/${name}`]
    for (let i = 0; i < 20; i++) {
      const instance = { name, id: uuid(i), address: `10.0.0.${i}`, port: 8080, sslPort: null, payload: null }
      yield [
        `/services/${name}/${uuid(i)}`,
        json({ ...instance, registrationTimeUTC: 1, serviceType: 'DYNAMIC' }),
        true,
      ]
    }
  }
  for (let group = 0; ; group++) {
    yield [`/settings/group-${group}`]
    for (let i = 0; i < 100; i++) yield [`/settings/group-${group}/key-${i}`, json({ value: 'x'.repeat(150) })]
  }
}

/** Writes a snapshot of `nodes` znodes. Its name must be `snapshot.1`. */
export function generateApplications(file: string, nodes: number): void {
  writeEntries(file, applicationTree(nodes), nodes)
}

/** Writes the first `nodes` entries as `snapshot.1`. */
export function writeEntries(file: string, entries: Iterable<Entry>, nodes: number): void {
  const fd = openSync(file, 'w')
  const writer = snapshotWriter(createSnapshotKernel(), (piece) => writeSync(fd, piece))
  writer.begin({ sessions: [{ id: SESSION, timeoutMs: 30_000 }], sessionCount: 1, acls: [[1n, OPEN_ACL]] })
  const times = { ctimeMs: 1_763_000_000_000n, mtimeMs: 1_763_000_000_000n }
  const stat = { ...times, czxid: 1n, mzxid: 1n, pzxid: 1n, version: 0, aversion: 0 }
  let written = 0
  for (const [path, data = '', ephemeral, cversion = 0] of entries) {
    const ephemeralOwner = ephemeral ? SESSION : 0n
    writer.rawNodes(
      encodeNode({
        path: Buffer.from(path),
        data: Buffer.from(data),
        aclRef: 1n,
        stat: { ...stat, cversion, ephemeralOwner },
      }),
    )
    if (++written >= nodes) break
  }
  writer.end({ digest: { zxid: 1n, version: 2, value: writer.digest() }, lastZxid: 1n })
  closeSync(fd)
}
