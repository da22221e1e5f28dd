/* Failures of transaction logs (T). */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type CatalogueEntry, entry, noise } from './catalogue-entry.ts'

export const LOGS: readonly CatalogueEntry[] = [
  entry('T0', 'nothing', () => {}),
  entry('T1', 'last record cut', (v) => void v.log().cut(v.log().record(-1).end - 9)),
  entry('T1', 'last record zeroed from its 30th byte on', (v) => void v.log().zero(v.log().record(-1).at + 30)),
  entry('T1', 'last end mark zeroed', (v) => void v.log().zero(v.log().record(-1).end - 1)),
  entry('T1', 'cut inside the last checksum', (v) => void v.log().cut(v.log().record(-1).at + 5)),
  entry('T1', 'torn in the middle of the chain', (v) => {
    v.keepOldestSnapshot()
      .log(1)
      .cut(v.log(1).record(-1).end - 9)
  }),
  entry('T2', 'zeros from the third-last record on', (v) => void v.log().zero(v.log().record(-3).at)),
  entry('T2', 'no padding', (v) => void v.log().cut(v.log().record(-1).end)),
  entry('T3', 'zero hole in the middle of the last log', (v) => {
    v.log().zero(v.log().record(4).at, v.log().record(6).end)
  }),
  entry('T3', 'zero hole in the chain', (v) => {
    v.keepOldestSnapshot().log(1).zero(v.log(1).record(3).at, v.log(1).record(5).end)
  }),
  entry('T4', 'flipped bit in a payload', (v) => void v.log().flip(v.log().record(4).at + 40)),
  entry('T4', 'flipped bit in the last payload', (v) => void v.log().flip(v.log().record(-1).at + 40)),
  entry('T4', 'flipped bit in a checksum', (v) => void v.log().flip(v.log().record(4).at + 6)),
  entry('T4', 'flipped bits in a log that the snapshot covers', (v) => {
    const { at } = v.log(1).record(4)
    v.log(1)
      .flip(at + 40)
      .flip(at + 41)
  }),
  entry('T4', 'flipped bit in a log that is not opened', (v) => {
    v.log(v.logs.length - 1).flip(v.log(v.logs.length - 1).record(4).at + 40)
  }),
  entry('T5', 'flipped bit with a fresh checksum', (v) => {
    v.log().restamp(4, (payload) => {
      payload[payload.length > 60 ? 50 : 30]! ^= 1
      return payload
    })
  }),
  entry('T6', 'end mark flipped in the last log', (v) => void v.log().flip(v.log().record(5).end - 1)),
  entry('T6', 'end mark flipped in the chain', (v) => {
    v.keepOldestSnapshot()
      .log(1)
      .flip(v.log(1).record(5).end - 1)
  }),
  entry('T6', 'length 0', (v) => void v.log().zero(v.log().record(4).at + 8, v.log().record(4).at + 12)),
  entry('T6', 'length too large by 16', (v) => void v.log().flip(v.log().record(4).at + 11, 4)),
  entry('T6', 'length past the end of the file', (v) => void v.log().flip(v.log().record(4).at + 9, 2)),
  entry('T7', 'length of 1 GiB', (v) => void v.log().flip(v.log().record(4).at + 8, 6)),
  entry('T7', 'length -1', (v) => {
    const { at } = v.log().record(4)
    v.log().edit((bytes) => bytes.fill(0xff, at + 8, at + 12))
  }),
  entry('T8', 'noise behind the last record', (v) => {
    const { end } = v.log().record(-1)
    v.log().edit((bytes) => Buffer.concat([bytes.subarray(0, end), noise(400), bytes.subarray(end)]))
  }),
  entry('T8', 'noise behind padding', (v) => {
    const { end } = v.log().record(-1)
    v.log().edit((bytes) => Buffer.concat([bytes.subarray(0, end), Buffer.alloc(64), noise(400)]))
  }),
  entry('T9', 'newest log empty', (v) => void v.log().cut(0)),
  entry('T9', 'an extra empty log', (v) => v.write('log.f0', '')),
  entry('T9', 'two extra empty logs', (v) => {
    v.write('log.f0', '')
    v.write('log.f1', '')
  }),
  entry('T9', 'a newest log of 9 bytes', (v) => v.write('log.f0', noise(9))),
  entry('T9', 'newest log cut to 9 bytes', (v) => void v.log().cut(9)),
  entry('T9', 'newest log cut to 15 bytes', (v) => void v.log().cut(15)),
  entry('T10', 'empty log in the chain', (v) => void v.keepOldestSnapshot().log(1).cut(0)),
  entry('T10', 'empty log that is not opened', (v) => void v.log(v.logs.length - 1).cut(0)),
  entry('T11', 'newest log is a header', (v) => void v.log().cut(16)),
  entry('T11', 'newest log is a header and zeros', (v) => void v.log().zero(16)),
  entry('T11', 'header only in the chain', (v) => void v.keepOldestSnapshot().log(1).cut(16)),
  entry('T12', 'header of zeros', (v) => void v.log().zero(0, 16)),
  entry('T12', 'another magic', (v) => void v.log().edit((bytes) => void bytes.write('ZKSN'))),
  entry('T12', 'another version', (v) => void v.log().flip(7)),
  entry('T12', 'another dbid', (v) => void v.log().flip(15)),
  entry('T13', 'newest log named too low', (v) => v.log().rename(`log.${(v.lastName - 2n).toString(16)}`)),
  entry('T13', 'newest log named too high', (v) => v.log().rename('log.e0')),
  entry('T13', 'a log of the chain named too high', (v) => v.keepOldestSnapshot().log(1).rename('log.e0')),
  entry('T13', 'all zeros in front', (v) => v.log().rename(`log.00${v.lastName.toString(16)}`)),
  entry('T13', 'upper case', (v) => v.log().rename(`log.${v.lastName.toString(16).toUpperCase()}`)),
  entry('T13', 'no hexadecimal name', (v) => v.log().rename(`log.${v.lastName.toString(16)}x`)),
  entry('T14', 'newest log renamed .bak', (v) => v.log().rename(`log.${v.lastName.toString(16)}.bak`)),
  entry('T14', 'a copy .bak', (v) => void v.log().copy(`log.${v.lastName.toString(16)}.bak`)),
  entry('T14', 'a log of the chain renamed .gz', (v) => {
    v.keepOldestSnapshot()
    const name = v.logs.at(-2)!
    v.log(1).rename(`${name}.gz`)
  }),
  entry('T14', 'a log of the chain packed', (v) => void v.keepOldestSnapshot().log(1).gzip()),
  entry('T14', 'an empty .bak', (v) => v.write('log.f0.bak', '')),
  entry('T14', 'a copy .fixed with a record changed', (v) => {
    v.log()
      .copy(`${v.logs.at(-1)}.fixed`)
      .restamp(4, (payload) => {
        payload[payload.length > 60 ? 50 : 30]! ^= 1
        return payload
      })
  }),
  entry('T14', 'the front of a log as .chopped80', (v) => {
    const copy = v.log().copy(`${v.logs.at(-1)}.chopped80`)
    copy.cut(copy.record(4).at)
  }),
  entry('T14', 'a copy of a snapshot .tmp', (v) => void v.snapshot().copy(`${v.snapshots.at(-1)}.tmp`)),
  entry('T14', 'the front of a snapshot .tmp', (v) => {
    const copy = v.snapshot().copy('snapshot.f0.tmp')
    copy.cut(copy.bytes.length >> 1)
  }),
  entry('T14', 'names that are none', (v) => {
    for (const name of ['log', 'log.', 'log..1', 'logs.1', 'LOG.f0', 'snapshot', 'snapshot.', 'log.f0 ', 'log.0xf0']) {
      v.write(name, noise(40))
    }
  }),
  entry('T15', 'newest log gone', (v) => v.log().remove()),
  entry('T15', 'a log of the chain gone', (v) => v.keepOldestSnapshot().log(1).remove()),
  entry('T15', 'records cut out of the last log', (v) => void v.log().drop(3, 6)),
  entry('T15', 'the first records of the last log cut out', (v) => void v.log().drop(0, 3)),
  entry('T15', 'records cut out of the last log, digests off', (v) => void v.log().drop(3, 6), {
    flags: ['zookeeper.digest.enabled=false', 'zookeeper.serializeLastProcessedZxid.enabled=false'],
  }),
  entry('T15', 'a log gone below the newest snapshot', (v) => v.log(v.logs.length - 1).remove()),
  entry('T15', 'gap and then a bad checksum', (v) => {
    v.log()
      .drop(3, 6)
      .flip(v.log().record(8).at + 40)
  }),
  entry('T16', 'a record twice', (v) => {
    const { at, end } = v.log().record(5)
    v.log().edit((bytes) => Buffer.concat([bytes.subarray(0, end), bytes.subarray(at)]))
  }),
  entry('T16', 'an overlapping log', (v) => {
    const { at } = v.log().record(8)
    const copy = v.log().copy(`log.${(v.lastName + 8n).toString(16)}`)
    copy.edit((bytes) => Buffer.concat([bytes.subarray(0, 16), bytes.subarray(at)]))
  }),
  entry('T16', 'two neighbours swapped', (v) => {
    const [a, b] = [v.log().record(6), v.log().record(7)]
    v.log().edit((bytes) => {
      const parts = [
        bytes.subarray(0, a.at),
        bytes.subarray(b.at, b.end),
        bytes.subarray(a.at, a.end),
        bytes.subarray(b.end),
      ]
      return Buffer.concat(parts)
    })
  }),
  entry('T16', 'the last record renumbered to 5', (v) => {
    v.log().restamp(-1, (payload) => void payload.writeBigInt64BE(5n, 12))
  }),
  entry('T16', 'the last record far ahead', (v) => {
    v.log().restamp(-1, (payload) => void payload.writeBigInt64BE(0xfffffffdn, 12))
  }),
  entry('T16', 'the last record negative', (v) => {
    v.log().restamp(-1, (payload) => void payload.writeBigInt64BE(-5n, 12))
  }),
  entry('T16', 'the last record with zxid 0', (v) => {
    v.log().restamp(-1, (payload) => void payload.writeBigInt64BE(0n, 12))
  }),
  entry('T17', 'a log of a later epoch', (v) => {
    const copy = v.log().copy('log.300000001')
    copy.cut(copy.record(0).end).restamp(0, (payload) => void payload.writeBigInt64BE(0x300000001n, 12))
  }),
  entry('T13', 'a sign in the name', (v) => v.log().rename(`log.+${v.lastName.toString(16)}`)),
  entry('T13', 'a negative name', (v) => v.log().rename('log.-5')),
  entry('T18', 'unknown type', (v) => void v.log().restamp(5, (payload) => void payload.writeInt32BE(77, 28))),
  entry('T18', 'a body that is too short', (v) => void v.log().restamp(5, (payload) => payload.subarray(0, 36))),
  entry('T18', 'a directory named like a log', (v) => void mkdirSync(join(v.version2, 'log.f0'))),
]
