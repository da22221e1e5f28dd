import { expect } from 'vitest'
import { expectValid } from '../assertions/schema.ts'
import type { Deployment } from '../servers/deployment.ts'

export const PASSWORD = 'long-enough-to-hide-in-a-digest'

/** Executes a change, given as shell text, and returns its validated JSON result. */
export async function execute(deployment: Deployment, line: string, exitCode: number) {
  const result = await deployment.shell(`ZKOPS_PASSWORD=${PASSWORD} ${line} --execute --json`)
  expect(result.exitCode, `${line}\n${result.stderr}${result.stdout}`).toBe(exitCode)
  const parsed = JSON.parse(result.stdout)
  await expectValid(line.split(' ').slice(1, 3).join('-'), parsed)
  return parsed
}

export const passed = (check: string): unknown => expect.objectContaining({ check, ok: true })
