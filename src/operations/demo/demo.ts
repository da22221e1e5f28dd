/*
 * The tour starts with the four main jobs: generating zoo.cfg, changing members, repairing files and checking health.
 * Diagnosis and restores follow. It uses the packaged sample files and, if Java and Maven are found, a real ensemble.
 * Every step is the command that a user would type, run as a child process with the same output. The demo has a time
 * limit, cleans up after itself, and reports the steps that it skipped.
 */

import { showEnsemble } from './ensemble.ts'
import { corruptSamples, showFiles, showGenerate, showIncidents } from './samples.ts'
import { type DemoOptions, type DemoResult, guideOf, missingPrograms } from './steps.ts'

export type { DemoResult } from './steps.ts'

/** The limit for the whole demo, including downloads. */
const TIME_LIMIT_MS = 370_000

/** Cleans up and throws `stopped.demo` if a step fails. */
export async function runDemo(options: DemoOptions): Promise<DemoResult> {
  const guide = guideOf(options, AbortSignal.any([options.signal, AbortSignal.timeout(TIME_LIMIT_MS)]))
  await showGenerate(guide)
  const missing = missingPrograms(['java', 'mvn'])
  if (missing.length === 0) {
    await showEnsemble(guide)
  } else {
    guide.skip('the real ensemble', `${missing.join(' and ')} not found; install Java and Maven to see it`)
    await showFiles(guide)
    await corruptSamples(guide)
  }
  await showIncidents(guide)
  return guide.result()
}
