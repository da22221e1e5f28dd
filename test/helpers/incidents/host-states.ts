/* What `zkops doctor` must say about each state of the hosts in test/faults/present-first.hosts.test.ts. */
import { join } from 'node:path'
import { expect } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { FIXTURES } from '../fixtures/fixtures.ts'

interface Expectation {
  readonly cause: string
  /** Must match the present findings, each as its message and remedy on a line. */
  readonly says: RegExp
  /** The steps before the final health check. */
  readonly steps: readonly RegExp[]
}

const repair = (id: number): RegExp => new RegExp(`zkops data repair .*--member ${id}\\b`)
const DARK = /Check the power/

/** In all of them, the journal of server 2 has an old exit. */
export const HOST_STATES = {
  stopped: {
    cause: 'diagnose.not-running',
    says: /^server 3 is not running: zk.service on zk3 was stopped/,
    steps: [repair(3)],
  },
  'crash-loop': {
    cause: 'data.no-snapshot',
    says: /server 2 is in a crash loop: systemd has restarted/,
    steps: [repair(2)],
  },
  unmounted: {
    cause: 'data.missing',
    says: /^.*\/data\/zookeeper is not mounted/,
    steps: [/mount \/data\/zookeeper/, repair(3)],
  },
  'dark-and-damaged': { cause: 'log.checksum', says: /server 1 is in a crash loop/, steps: [DARK, repair(1)] },
  'two-dark': { cause: 'diagnose.host-dark', says: /^zk1, the host/, steps: [DARK, DARK, /zkops recover plan/] },
} satisfies Record<string, Expectation>

export type HostState = keyof typeof HOST_STATES

export const bundleOf = (state: string): string => join(FIXTURES, 'host-states', `${state}.tar.gz`)

export function expectDiagnosis(state: HostState, { cause, findings, recovery }: DiagnoseResult): void {
  const expected: Expectation = HOST_STATES[state]
  const present = findings.filter(({ severity, past, recovered }) => severity !== 'info' && !past && !recovered)
  const text = present.map(({ message, remedy }) => `${message} ${remedy}`).join('\n')
  expect.soft(cause, state).toBe(expected.cause)
  expect.soft(text, state).toMatch(expected.says)
  expect.soft(text, state).not.toMatch(/SIGKILL|chown|mkdir/)
  expect.soft(findings[0]!.remedy, state).not.toContain('out-of-memory killer')
  const steps = recovery.slice(0, -1).map(({ command, manual }) => command ?? manual)
  expect.soft(steps, state).toEqual(expected.steps.map((step) => expect.stringMatching(step)))
}
