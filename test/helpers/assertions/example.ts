/* What an example in the help must print on a real ensemble. */
import { appendFileSync } from 'node:fs'
import { expect } from 'vitest'
import { ENDLESS, type Example } from '../cli/example-places.ts'
import type { CliResult } from '../cli/run.ts'

/** These exit with 1 for a difference or a warning, such as a slow answer on a loaded machine. */
const REPORTS_FINDINGS = /^(ensemble|health |diagnose|config lint|\w+ diff|data compare|snapshot lint)/
const INTERRUPTED = 130
/** The test ensemble has no work for these: it has the release and the settings, and no damaged log or old znode. */
const MAY_BE_IDLE =
  /^(\w+ resume|data purge|log (patch|salvage)|reconfig enable|roll upgrade|znode (import|restore|rm))$/
/** The first pattern that matches the command line gives the expected output. */
const OUTPUTS: readonly (readonly [line: RegExp, output: RegExp])[] = [
  [/ --json/, /^\{/],
  [/ --format jsonl/, /^\{".*\}$/m],
  [/ --format prometheus/, /^zkops_check_last_run_timestamp_seconds/m],
  [/ --format nagios/, /^ZOOKEEPER (OK|WARNING)/],
  [/ensemble status|health check(?! --changes)/, /3 of 3 voters synced/],
  [/health canary/, /3 members/],
  [/health certs/, /ports present certificates/],
  [/health network/, /no blocked ports found/],
  [/backup create --repo/, /^Stored 1 snapshot/],
  [/log history/, /created \/app\/config/],
  [/log (dump|tail).* --errors/, /NONODE/],
  [/(snapshot cat|znode get) \/app\/config( -c|$)/, /^retries=3$/],
  [/(snapshot|znode) (ls|find) \/app/, /config/],
  [/znode restore .* --at /, /^Plan: /m],
  [/znode rm .* --execute/, /^- \/app\/cache /m],
  [/snapshot diff --at-a/, /^- \/app\/queue\/item-0000000001/m],
]
const { ZKOPS_TEST_TRANSCRIPT: TRANSCRIPT } = process.env

function exitCodesOf({ name, line }: Example): readonly number[] {
  if (line === ENDLESS) return [INTERRUPTED]
  return REPORTS_FINDINGS.test(name) ? [0, 1] : [0]
}

function outputOf({ name, line }: Example): RegExp {
  const listed = OUTPUTS.find(([pattern]) => pattern.test(line))
  if (listed !== undefined) return listed[1]
  if (!/ --(dry-run|execute)/.test(line)) return /\S/
  return MAY_BE_IDLE.test(name) ? /^(Plan: |Nothing to do)/m : /^Plan: /m
}

export function expectExampleResult(example: Example, { exitCode, stdout, stderr }: CliResult): void {
  const transcript = `$ ${example.line}\n${stdout}${stderr}\n[exit ${exitCode}]\n`
  if (TRANSCRIPT) appendFileSync(TRANSCRIPT, transcript)
  expect(exitCodesOf(example), transcript).toContain(exitCode)
  expect(stdout, transcript).toMatch(outputOf(example))
  if (example.line.includes(' --json')) expect(typeof JSON.parse(stdout)).toBe('object')
}
