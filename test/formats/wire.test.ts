import { expect, test } from 'vitest'
import { FormatError } from '../../src/formats/errors.ts'
import { FrameSplitter, FrameTooLarge } from '../../src/formats/wire/frames.ts'
import { multiRead } from '../../src/formats/wire/multi.ts'
import { multiStat } from '../../src/formats/wire/multi-stat.ts'
import { CONNECT_REPLY, framed, jute, REPLIES, readReplies, replyFrame } from '../helpers/builders/wire-replies.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'

const STREAM = Buffer.concat([CONNECT_REPLY, ...REPLIES.map((_, xid) => replyFrame(xid))])
const whole = (): number => 1 << 20

test('replies decode to the same values however they are split', () => {
  const random = seeded(1)
  const granted = { timeoutMs: 10_000, sessionId: 5n, password: Buffer.from('0123456789abcdef'), readOnly: false }
  for (const most of [1, 2, 3, 5, 17, 100, 300, 5000]) {
    const values = readReplies(STREAM, () => 1 + Math.floor(random() * most))
    expect(values).toEqual([granted, ...REPLIES.map(([, , value]) => value)])
  }
})

test('a reply that ends early is a format error', () => {
  for (const xid of REPLIES.keys()) {
    const content = replyFrame(xid).subarray(4)
    for (let length = 0; length < content.length; length++) {
      const stream = Buffer.concat([CONNECT_REPLY, framed(content.subarray(0, length))])
      expect(() => readReplies(stream, whole), `reply ${xid}, ${length} bytes`).toThrow(FormatError)
    }
  }
})

test('a damaged stream gives values or a format error', { tags: ['slow'] }, () => {
  const outcomes = new Set<string>()
  for (let at = 0; at + 4 <= STREAM.length; at++) {
    for (const number of [-(2 ** 31), -2, -1, 0, 300, 2 ** 31 - 1]) {
      const damaged = Buffer.from(STREAM)
      damaged.writeInt32BE(number, at)
      try {
        readReplies(damaged, whole)
        outcomes.add('values')
      } catch (error) {
        outcomes.add((error as Error).name)
      }
    }
  }
  expect([...outcomes].sort()).toEqual(['FormatError', 'values'])
})

test('a length above the limit is refused before its bytes arrive', () => {
  expect([...new FrameSplitter(100).push(jute(100))]).toEqual([])
  expect(() => [...new FrameSplitter(100).push(jute(101))]).toThrow(FrameTooLarge)
})

test.each([[['/a', '/bc']], [['/é', '/a', '/日本']]])('multiStat sends the bytes of a multiRead: %j', (paths) => {
  const { type, body } = multiRead(paths.map((path) => ({ type: 'getData', path })))
  expect(multiStat(paths)).toMatchObject({ type, body: Buffer.from(body) })
})
