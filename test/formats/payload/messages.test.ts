import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodeQueueItems } from '../../../src/formats/payload/curator-queue.ts'
import { decodePayload } from '../../../src/formats/payload/decode.ts'
import { decodeActiveRmInfo } from '../../../src/formats/payload/hadoop.ts'
import { decodedText } from '../../../src/render/common/decoded-text.ts'

// These values are synthetic. test/e2e/application-data.test.ts decodes values that the applications wrote.
const bytes = (value: string): Buffer => Buffer.from(value, 'latin1')
const framed = (body: string): Buffer => bytes(`\xff\0\0\0\x14master:16000saltsalt${body}`)
const SERVER = '\n\x09\n\x02rs\x10\x94\x7d\x18\x07'
const NAMENODE = '\n\x02ns\x12\x03nn1\x1a\x05host1\x20\xd4\x3e\x28\xd3\x3e'
const QUEUE = '\0\x01\0\x01'

const CASES: readonly (readonly [path: string, data: Buffer, text: string])[] = [
  ['/master', framed(`PBUF${SERVER}\x18\x8a\x7d`), 'Master server rs,16020,7, infoPort 16010 by master:16000'],
  ['/a/backup-masters/x', bytes(`PBUF${SERVER}\x18\xff\xff\xff\xff\x0f`), 'Master server rs,16020,7'],
  ['/a/meta-region-server', bytes(`PBUF${SERVER}`), 'MetaRegionServer state open, server rs,16020,7'],
  ['/meta-region-server-1', bytes(`PBUF${SERVER}\x18\x02`), 'MetaRegionServer state opening, server rs,16020,7'],
  ['/meta-region-server', bytes(`PBUF${SERVER}\x18\x63`), 'MetaRegionServer state unknown-99, server rs,16020,7'],
  ['/a/hbaseid', bytes('PBUF\n\x02id'), 'ClusterId clusterId id'],
  ['/a/running', bytes('PBUF\n\x03now'), 'ClusterUp startDate now'],
  ['/a/rs/x', bytes('PBUF\x08\x50\x12\x05\n\x032.6'), 'RegionServerInfo version 2.6, infoPort 80'],
  ['/a/table/master', bytes('PBUF\x08\x01'), 'TableState state disabled'],
  ['/a/namespace/x', framed('\n\x01x'), 'NamespaceDescriptor name x by master:16000'],
  ['/a/balancer', bytes('PBUF\x08\x00'), 'SwitchState enabled false'],
  ['/a/splitWAL/x', bytes(`PBUF\x08\x01\x12${SERVER.slice(1)}`), 'SplitLogTask state owned, server rs,16020,7'],
  ['/a/replication/peers/1', bytes('PBUF\n\x04zk:/'), 'ReplicationPeer clusterKey zk:/'],
  ['/a/replication/peers/1/peer-state', bytes('PBUF\x08\x01'), 'ReplicationState state disabled'],
  ['/a/replication/rs/x/1/wal', bytes('PBUF\x08\x2a'), 'ReplicationHLogPosition position 42'],
  ['/other', bytes(`PBUF${SERVER}\x10\x01\x10\x02`), 'protobuf 1 {"1":"rs","2":16020,"3":7}, 2 [1,2]'],
  [
    '/ns/ActiveBreadCrumb',
    bytes(NAMENODE),
    'ActiveNodeInfo nameserviceId ns, namenodeId nn1, hostname host1, port 8020, zkfcPort 8019',
  ],
  ['/ActiveStandbyElectorLock', bytes('\n\x01c\x12\x03rm1'), 'ActiveRMInfo clusterId c, rmId rm1'],
  ['/store/RMVersionNode', bytes('\x08\x01\x10\x05'), 'Version version 1.5'],
  ['/store/EpochNode', bytes('\x08\x02'), 'Epoch epoch 2'],
  ['/other', bytes('\x08\x01\x10\x05'), 'int32 134287365 (guess)'],
  ['/q/queue-1', bytes(`${QUEUE}\x01\0\0\0\x01a\x02`), 'Curator queue item "a"'],
  ['/q/queue-1', bytes(`${QUEUE}\x01\0\0\0\x01a\x01\0\0\0\x02{}\x02`), '2 Curator queue items "a", {}'],
  ['/q/queue-1', bytes(`${QUEUE}\x02`), '0 Curator queue items'],
]

test.each(CASES)('%s is decoded (%#)', (path, data, text) => {
  expect(decodedText(decodePayload(bytes(path), data)!, 200)).toBe(text)
})

test('a truncated NameNode message is not mistaken for a ResourceManager', () => {
  expect(decodeActiveRmInfo(bytes(NAMENODE))).toBeNull()
  expect(decodeActiveRmInfo(bytes(NAMENODE.slice(0, -3)))).toBeNull()
})

test('no prefix of a queue frame is a frame', () => {
  const frame = bytes(`${QUEUE}\x01\0\0\0\x02\x02\x02\x01\0\0\0\0\x02`)
  expect(decodeQueueItems(frame)?.map((item) => item.length)).toEqual([2, 0])
  for (let end = 0; end < frame.length; end++) expect(decodeQueueItems(frame.subarray(0, end))).toBeNull()
})

test('damaged messages decode to values that survive JSON', { tags: ['slow'] }, async () => {
  const damage = fc.tuple(fc.constantFrom(...CASES), fc.nat(), fc.uint8Array({ maxLength: 3 }), fc.nat(3))
  await fc.assert(
    fc.property(damage, ([[path, data], position, inserted, removed]) => {
      const at = position % data.length
      const decoded = decodePayload(
        bytes(path),
        Buffer.concat([data.subarray(0, at), inserted, data.subarray(at + removed)]),
      )!
      expect(JSON.parse(JSON.stringify(decoded))).toEqual(decoded)
      expect(decodedText(decoded, 80) ?? '').not.toMatch(/[\0-\x1f]/)
    }),
    { seed: 27, numRuns: 2000 },
  )
})
