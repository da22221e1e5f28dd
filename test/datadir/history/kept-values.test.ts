import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { KeptValues, ValueHolder } from '../../../src/datadir/history/kept-values.ts'

const LIMIT = 400_000
const cost = (value) => value.length + 128

test('keeps the most recently set values that fit, also across compactions', async () => {
  const length = fc.option(fc.oneof(fc.nat(3), fc.nat(150_000), fc.constantFrom(LIMIT - 128, LIMIT)))
  const changes = fc.array(fc.tuple(fc.nat(7), length), { minLength: 60, maxLength: 100 })
  await fc.assert(
    fc.property(changes, (list) => {
      const values = new KeptValues(LIMIT)
      const holders = Array.from({ length: 8 }, () => new ValueHolder())
      const model = new Map()
      for (const [step, [id, size]] of list.entries()) {
        values.release(holders[id])
        model.delete(id)
        if (size === null) continue
        const value = Buffer.alloc(size, step)
        values.keep(holders[id], value)
        if (cost(value) <= LIMIT) model.set(id, value)
        while (model.values().reduce((sum, kept) => sum + cost(kept), 0) > LIMIT)
          model.delete(model.keys().next().value)
        const isRight = (holder, i) => (model.has(i) ? values.get(holder)?.equals(model.get(i)) : !values.get(holder))
        expect(holders.every(isRight)).toBe(true)
      }
    }),
    { numRuns: 5, seed: 3 },
  )
})
