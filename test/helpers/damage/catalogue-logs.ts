/* Failures of transaction logs (T). */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type CatalogueEntry, entry, noise } from './catalogue-entry.ts'

export const LOGS: readonly CatalogueEntry[] = [
  entry('T0', 'nothing', () => {}),
  entry('T1', 'last record cut', (d) => void d.log().cut(d.log().record(-1).end - 9)),
  entry('T1', 'last record zeroed from its 30th byte on', (d) => void d.log().zero(d.log().record(-1).at + 30)),
  entry('T1', 'last end mark zeroed', (d) => void d.log().zero(d.log().record(-1).end - 1)),
  entry('T1', 'cut inside the last checksum', (d) => void d.log().cut(d.log().record(-1).at + 5)),
  entry('T1', 'torn in the middle of the chain', (d) => {
    d.keepOldestSnapshot()
      .log(1)
      .cut(d.log(1).record(-1).end - 9)
  }),
  entry('T2', 'zeros from the third-last record on', (d) => void d.log().zero(d.log().record(-3).at)),
  entry('T2', 'no padding', (d) => void d.log().cut(d.log().record(-1).end)),
  entry('T3', 'zeroed records in the middle of the last log', (d) => {
    d.log().zero(d.log().record(4).at, d.log().record(6).end)
  }),
  entry('T3', 'zeroed records in the chain', (d) => {
    d.keepOldestSnapshot().log(1).zero(d.log(1).record(3).at, d.log(1).record(5).end)
  }),
  entry('T4', 'flipped bit in a payload', (d) => void d.log().flip(d.log().record(4).at + 40)),
  entry('T4', 'flipped bit in the last payload', (d) => void d.log().flip(d.log().record(-1).at + 40)),
  entry('T4', 'flipped bit in a checksum', (d) => void d.log().flip(d.log().record(4).at + 6)),
  entry('T4', 'flipped bits in a log that the snapshot covers', (d) => {
    const { at } = d.log(1).record(4)
    d.log(1)
      .flip(at + 40)
      .flip(at + 41)
  }),
  entry('T4', 'flipped bit in a log that is not opened', (d) => {
    d.log(d.logs.length - 1).flip(d.log(d.logs.length - 1).record(4).at + 40)
  }),
  entry('T5', 'flipped bit with a fresh checksum', (d) => {
    d.log().restamp(4, (payload) => {
      payload[payload.length > 60 ? 50 : 30]! ^= 1
      return payload
    })
  }),
  entry('T6', 'end mark flipped in the last log', (d) => void d.log().flip(d.log().record(5).end - 1)),
  entry('T6', 'end mark flipped in the chain', (d) => {
    d.keepOldestSnapshot()
      .log(1)
      .flip(d.log(1).record(5).end - 1)
  }),
  entry('T6', 'length 0', (d) => void d.log().zero(d.log().record(4).at + 8, d.log().record(4).at + 12)),
  entry('T6', 'length too large by 16', (d) => void d.log().flip(d.log().record(4).at + 11, 4)),
  entry('T6', 'length past the end of the file', (d) => void d.log().flip(d.log().record(4).at + 9, 2)),
  entry('T7', 'length of 1 GiB', (d) => void d.log().flip(d.log().record(4).at + 8, 6)),
  entry('T7', 'length -1', (d) => {
    const { at } = d.log().record(4)
    d.log().edit((bytes) => bytes.fill(0xff, at + 8, at + 12))
  }),
  entry('T8', 'noise after the last record', (d) => {
    const { end } = d.log().record(-1)
    d.log().edit((bytes) => Buffer.concat([bytes.subarray(0, end), noise(400), bytes.subarray(end)]))
  }),
  entry('T8', 'noise after padding', (d) => {
    const { end } = d.log().record(-1)
    d.log().edit((bytes) => Buffer.concat([bytes.subarray(0, end), Buffer.alloc(64), noise(400)]))
  }),
  entry('T9', 'newest log empty', (d) => void d.log().cut(0)),
  entry('T9', 'an extra empty log', (d) => d.write('log.f0', '')),
  entry('T9', 'two extra empty logs', (d) => {
    d.write('log.f0', '')
    d.write('log.f1', '')
  }),
  entry('T9', 'a newest log of 9 bytes', (d) => d.write('log.f0', noise(9))),
  entry('T9', 'newest log cut to 9 bytes', (d) => void d.log().cut(9)),
  entry('T9', 'newest log cut to 15 bytes', (d) => void d.log().cut(15)),
  entry('T10', 'empty log in the chain', (d) => void d.keepOldestSnapshot().log(1).cut(0)),
  entry('T10', 'empty log that is not opened', (d) => void d.log(d.logs.length - 1).cut(0)),
  entry('T11', 'newest log is a header', (d) => void d.log().cut(16)),
  entry('T11', 'newest log is a header and zeros', (d) => void d.log().zero(16)),
  entry('T11', 'header only in the chain', (d) => void d.keepOldestSnapshot().log(1).cut(16)),
  entry('T12', 'header of zeros', (d) => void d.log().zero(0, 16)),
  entry('T12', 'another magic', (d) => void d.log().edit((bytes) => void bytes.write('ZKSN'))),
  entry('T12', 'another version', (d) => void d.log().flip(7)),
  entry('T12', 'another dbid', (d) => void d.log().flip(15)),
  entry('T13', 'newest log named too low', (d) => d.log().rename(`log.${(d.lastName - 2n).toString(16)}`)),
  entry('T13', 'newest log named too high', (d) => d.log().rename('log.e0')),
  entry('T13', 'a log of the chain named too high', (d) => d.keepOldestSnapshot().log(1).rename('log.e0')),
  entry('T13', 'leading zeros', (d) => d.log().rename(`log.00${d.lastName.toString(16)}`)),
  entry('T13', 'upper case', (d) => d.log().rename(`log.${d.lastName.toString(16).toUpperCase()}`)),
  entry('T13', 'no hexadecimal name', (d) => d.log().rename(`log.${d.lastName.toString(16)}x`)),
  entry('T14', 'newest log renamed .bak', (d) => d.log().rename(`log.${d.lastName.toString(16)}.bak`)),
  entry('T14', 'a copy .bak', (d) => void d.log().copy(`log.${d.lastName.toString(16)}.bak`)),
  entry('T14', 'a log of the chain renamed .gz', (d) => {
    d.keepOldestSnapshot()
    const name = d.logs.at(-2)!
    d.log(1).rename(`${name}.gz`)
  }),
  entry('T14', 'a log of the chain compressed', (d) => void d.keepOldestSnapshot().log(1).gzip()),
  entry('T14', 'an empty .bak', (d) => d.write('log.f0.bak', '')),
  entry('T14', 'a copy .fixed with a record changed', (d) => {
    d.log()
      .copy(`${d.logs.at(-1)}.fixed`)
      .restamp(4, (payload) => {
        payload[payload.length > 60 ? 50 : 30]! ^= 1
        return payload
      })
  }),
  entry('T14', 'the front of a log as .chopped80', (d) => {
    const copy = d.log().copy(`${d.logs.at(-1)}.chopped80`)
    copy.cut(copy.record(4).at)
  }),
  entry('T14', 'a copy of a snapshot .tmp', (d) => void d.snapshot().copy(`${d.snapshots.at(-1)}.tmp`)),
  entry('T14', 'the front of a snapshot .tmp', (d) => {
    const copy = d.snapshot().copy('snapshot.f0.tmp')
    copy.cut(copy.bytes.length >> 1)
  }),
  entry('T14', 'invalid names', (d) => {
    for (const name of ['log', 'log.', 'log..1', 'logs.1', 'LOG.f0', 'snapshot', 'snapshot.', 'log.f0 ', 'log.0xf0']) {
      d.write(name, noise(40))
    }
  }),
  entry('T15', 'newest log gone', (d) => d.log().remove()),
  entry('T15', 'a log of the chain gone', (d) => d.keepOldestSnapshot().log(1).remove()),
  entry('T15', 'records cut out of the last log', (d) => void d.log().drop(3, 6)),
  entry('T15', 'the first records of the last log cut out', (d) => void d.log().drop(0, 3)),
  entry('T15', 'records cut out of the last log, digests off', (d) => void d.log().drop(3, 6), {
    flags: ['zookeeper.digest.enabled=false', 'zookeeper.serializeLastProcessedZxid.enabled=false'],
  }),
  entry('T15', 'a log gone below the newest snapshot', (d) => d.log(d.logs.length - 1).remove()),
  entry('T15', 'gap and then a bad checksum', (d) => {
    d.log()
      .drop(3, 6)
      .flip(d.log().record(8).at + 40)
  }),
  entry('T16', 'a record twice', (d) => {
    const { at, end } = d.log().record(5)
    d.log().edit((bytes) => Buffer.concat([bytes.subarray(0, end), bytes.subarray(at)]))
  }),
  entry('T16', 'an overlapping log', (d) => {
    const { at } = d.log().record(8)
    const copy = d.log().copy(`log.${(d.lastName + 8n).toString(16)}`)
    copy.edit((bytes) => Buffer.concat([bytes.subarray(0, 16), bytes.subarray(at)]))
  }),
  entry('T16', 'two neighbours swapped', (d) => {
    const [a, b] = [d.log().record(6), d.log().record(7)]
    d.log().edit((bytes) => {
      const parts = [
        bytes.subarray(0, a.at),
        bytes.subarray(b.at, b.end),
        bytes.subarray(a.at, a.end),
        bytes.subarray(b.end),
      ]
      return Buffer.concat(parts)
    })
  }),
  entry('T16', 'the last record renumbered to 5', (d) => {
    d.log().restamp(-1, (payload) => void payload.writeBigInt64BE(5n, 12))
  }),
  entry('T16', 'the last record far ahead', (d) => {
    d.log().restamp(-1, (payload) => void payload.writeBigInt64BE(0xfffffffdn, 12))
  }),
  entry('T16', 'the last record negative', (d) => {
    d.log().restamp(-1, (payload) => void payload.writeBigInt64BE(-5n, 12))
  }),
  entry('T16', 'the last record with zxid 0', (d) => {
    d.log().restamp(-1, (payload) => void payload.writeBigInt64BE(0n, 12))
  }),
  entry('T17', 'a log of a later epoch', (d) => {
    const copy = d.log().copy('log.300000001')
    copy.cut(copy.record(0).end).restamp(0, (payload) => void payload.writeBigInt64BE(0x300000001n, 12))
  }),
  entry('T13', 'a sign in the name', (d) => d.log().rename(`log.+${d.lastName.toString(16)}`)),
  entry('T13', 'a negative name', (d) => d.log().rename('log.-5')),
  entry('T18', 'unknown type', (d) => void d.log().restamp(5, (payload) => void payload.writeInt32BE(77, 28))),
  entry('T18', 'a body that is too short', (d) => void d.log().restamp(5, (payload) => payload.subarray(0, 36))),
  entry('T18', 'a directory named like a log', (d) => void mkdirSync(join(d.version2, 'log.f0'))),
]
