import { expect, test } from 'vitest'
import { Thread } from '../../src/support/thread.ts'

function adder(amount: number): (job: { bytes: Uint8Array }) => { bytes: Uint8Array } {
  return ({ bytes }) => {
    if (bytes.length === 0) throw new Error('no bytes')
    return { bytes: bytes.map((byte) => byte + amount) }
  }
}

test('jobs move their arrays to the thread, and finish in order', async () => {
  const thread = Thread.start(adder, 10)
  expect(thread.load).toBe(Infinity)
  expect(await thread.started).toBe(true)
  const jobs = [1, 2, 3].map((byte) => ({ bytes: Uint8Array.of(byte) }))
  const results = jobs.map((job) => thread.run(job))
  expect([thread.load, jobs[0]!.bytes.length]).toEqual([3, 0])
  expect((await Promise.all(results)).map(({ bytes }) => bytes[0])).toEqual([11, 12, 13])
  await thread.close()
  expect(thread.load).toBe(Infinity)
})

test('a failed job rejects the queued jobs, and the thread accepts no more', async () => {
  const thread = Thread.start(adder, 1)
  await thread.started
  const results = await Promise.allSettled([0, 1].map((length) => thread.run({ bytes: new Uint8Array(length) })))
  expect(results).toMatchObject([0, 1].map(() => ({ reason: { message: 'no bytes' } })))
  await expect(thread.run({ bytes: Uint8Array.of(1) })).rejects.toThrow('not running')
})

test('a thread that cannot start leaves the work to its caller', async () => {
  const failing = (): ((job: object) => object) => {
    throw new Error('no memory')
  }
  for (const thread of [Thread.start(failing, 0), Thread.start(adder, Symbol() as never)]) {
    expect([await thread.started, thread.load]).toEqual([false, Infinity])
  }
})
