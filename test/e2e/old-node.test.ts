import { expect, test } from 'vitest'
import { zkops } from '../helpers/cli/run.ts'

/** A mock of the newest release that is too old. */
const nodeArgs = ['--import', 'data:text/javascript,Object.defineProperty(process.versions,"node",{value:"25.9.0"})']

test('an unsupported Node.js version is reported with its path', async () => {
  const { exitCode, stdout, stderr } = await zkops(['--help'], { nodeArgs })
  expect({ exitCode, stdout }).toEqual({ exitCode: 4, stdout: '' })
  expect(stderr).toContain(`${process.execPath} is ${process.version}`)
})

test.each(['--format nagios', '--format=nagios'])('with %s the status is UNKNOWN', async (flag) => {
  const { exitCode, stdout } = await zkops(['health', 'check', ...flag.split(' ')], { nodeArgs })
  expect(exitCode).toBe(3)
  expect(stdout).toMatch(/^ZOOKEEPER UNKNOWN: zkops requires Node.js/)
})
