import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { explainConfig } from '../../../src/operations/config/explain.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { explainText, withShortOrigins } from '../../../src/render/config/explain.ts'
import { temporaryDirectory } from '../../helpers/commands/data-doctor.ts'

test('the values of a file fit one screen, and --verbose adds the defaults', () => {
  const subject = join(temporaryDirectory(), '..', 'zoo.cfg')
  writeFileSync(subject, 'tickTime=2000\ndataDir=/data\nclientPort=2181\n')
  const result = explainConfig({ subject, zookeeper: undefined })
  const style = createStyle({ color: false, unicode: false })
  const text = explainText(result, style)
  expect(text).toMatch(/^tickTime +2000 .*^\d+ default values \(--verbose/ms)
  expect(text).toContain(`${subject}:1\n`)
  expect(explainText(withShortOrigins(result), style)).toMatch(/^tickTime +2000 {2}zoo\.cfg:1$/m)
  expect(text.split('\n').length).toBeLessThan(24)
  expect(explainText(result, { ...style, verbose: true })).toMatch(/^snapCount +100000 +default$/m)
})
