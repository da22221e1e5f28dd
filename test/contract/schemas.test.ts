import { Ajv2020 } from 'ajv/dist/2020.js'
import { expect, test } from 'vitest'
import { jsonText } from '../../src/render/common/json.ts'
import { SCHEMAS } from '../../src/schemas/index.ts'
import { emptyPlan, NOTHING_APPLIED } from '../../src/support/change.ts'

const ajv = new Ajv2020({ strict: true, allowUnionTypes: true })
const accepts = async (name: string, value: unknown): Promise<boolean> =>
  ajv.validate(await SCHEMAS[name]!(), JSON.parse(jsonText(value)))

test('every generated schema is valid draft 2020-12 and describes its fields', async () => {
  for (const [name, load] of Object.entries(SCHEMAS)) {
    const schema = await load()
    expect(ajv.validateSchema(schema), name).toBe(true)
    for (const form of (schema.anyOf ?? [schema]) as object[]) expect(form, name).toHaveProperty('properties')
  }
})

test('bigints, integer bounds and patterns are published, and objects are open', async () => {
  const finding = { code: 'log.torn-tail', severity: 'info', message: 'text', zxid: 255n, offset: 0, later: true }
  expect(await accepts('finding', finding)).toBe(true)
  for (const wrong of [{ zxid: 255 }, { zxid: '0xFF' }, { offset: -1 }, { offset: 0.5 }, { code: 'Torn' }]) {
    expect(await accepts('finding', { ...finding, ...wrong }), JSON.stringify(wrong)).toBe(false)
  }
})

test('the result of a change is checked beyond its plan', async () => {
  const planned = { plan: emptyPlan('log chop', {}), refused: null, changed: false, findings: [] }
  expect(await accepts('log-chop', planned)).toBe(true)
  expect(await accepts('log-chop', { ...planned, ...NOTHING_APPLIED, outcome: 'done' })).toBe(true)
  expect(await accepts('log-chop', { ...planned, ...NOTHING_APPLIED, outcome: 'maybe' })).toBe(false)
  expect(await accepts('log-chop', { ...planned, outcome: 'done' })).toBe(false)
})

test('a stream command publishes its JSON lines', async () => {
  expect(await accepts('snapshot-dump', { kind: 'session', id: 1n, timeoutMs: 4000 })).toBe(true)
  expect(await accepts('snapshot-dump', { kind: 'session', id: 1n })).toBe(false)
})
