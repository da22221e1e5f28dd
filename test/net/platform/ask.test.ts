import { expect, test } from 'vitest'
import { objectIn } from '../../../src/net/platform/ask.ts'

const parsed = (text: string): object | undefined => objectIn({ text, problem: undefined })

test('finds the object between the lines of a wrapper', () => {
  expect(parsed('Warning: {x}\r\n[\r\n {"a": 1}\r\n]\r\nConnection closed.\r\n')).toEqual({ a: 1 })
})

test('gives up on megabytes of objects that never end', () => {
  expect(parsed('{\n'.repeat(2 ** 21))).toBeUndefined()
})
