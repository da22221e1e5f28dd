import { expect, test } from 'vitest'
import { readValue } from '../../../src/operations/znode/change/value-input.ts'

const read = (source) => readValue({ null: false, ...source }, new AbortController().signal)

test.each(['-', '-1', ''])('--data %j is the value itself', async (text) => {
  expect(await read({ data: text })).toEqual(Buffer.from(text))
})

test.each([{ argument: 'a' }, { file: 'a' }, { null: true }])('--data with %j is a usage error', async (other) => {
  await expect(read({ data: 'b', ...other })).rejects.toMatchObject({ code: 'usage' })
})
