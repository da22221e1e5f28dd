import { expect, test } from 'vitest'
import { flagRemedy } from '../../src/config/rules/flag-remedy.ts'

test('a JVM flag is not added to a file that the platform regenerates', () => {
  expect(flagRemedy({ jvm: null }, '-Xmx2g')).toContain('java.env')
  expect(flagRemedy({ jvm: null, isGenerated: true }, '-Xmx2g')).toMatch(/container's environment: -Xmx2g$/)
})
