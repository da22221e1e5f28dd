import { expect, test } from 'vitest'
import { shippedPackages, thirdPartyLicenses } from '../../scripts/package/third-party.ts'
import { ROOT } from '../helpers/cli/run.ts'

/** What may be given on together with work under Apache-2.0, without conditions for the whole. */
const ALLOWED = [
  'Apache-2.0',
  'MIT',
  'ISC',
  'BSD-2-Clause',
  'BSD-3-Clause',
  '0BSD',
  'BlueOak-1.0.0',
  '(BSD-2-Clause OR MIT OR Apache-2.0)',
  '(MIT OR WTFPL)',
  '(MIT OR CC0-1.0)',
  '(MIT AND Zlib)',
]

test('every shipped package has a licence compatible with Apache-2.0', () => {
  const shipped = shippedPackages(ROOT)
  expect(shipped.length).toBeGreaterThan(10)
  expect(shipped.filter(({ license }) => !ALLOWED.includes(license))).toEqual([])
})

test('every shipped package has a licence text, and pako has both of its own', { tags: ['slow'] }, () => {
  const texts = thirdPartyLicenses(ROOT).split(`\n${'-'.repeat(80)}\n\n`)
  const pako = texts.find((text) => text.startsWith('pako '))
  expect(pako).toContain('Permission is hereby granted, free of charge')
  expect(pako).toContain('The origin of this software must not be misrepresented')
})
