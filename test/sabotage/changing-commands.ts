/* The commands of the manifest that change something, and the tests that none of them lacks a job. */
import { expect, test } from 'vitest'
import { manifestCommands } from '../helpers/cli/manifest.ts'

export type Exceptions = readonly (readonly [commands: RegExp, reason: string])[]

/** The commands that change something without a plan, and so have no --execute. */
const WITHOUT_PLAN =
  /^(backup (create|archive)|maintenance .*|health canary|\w+ abort|demo|sandbox (?!ls|logs|status|versions).*)$/

export function testEveryChangingCommand(jobs: readonly { readonly args: string }[], exceptions: Exceptions): void {
  const changing = manifestCommands()
    .map(({ words, takesExecute }) => ({ name: words.join(' '), takesExecute }))
    .filter(({ name, takesExecute }) => takesExecute || WITHOUT_PLAN.test(name))
    .map(({ name }) => name)

  const hasJob = (name: string): boolean => jobs.some(({ args }) => `${args} `.startsWith(`${name} `))
  const isExcepted = (name: string): boolean => exceptions.some(([commands]) => commands.test(name))

  test('every changing command has either a job or an exception', () => {
    expect(changing).toContain('backup restore')
    expect(changing.filter((name) => hasJob(name) === isExcepted(name))).toEqual([])
  })

  test('every exception is for a changing command', () => {
    expect(exceptions.filter(([commands]) => !changing.some((name) => commands.test(name)))).toEqual([])
  })
}
