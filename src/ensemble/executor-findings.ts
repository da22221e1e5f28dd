import { type FindingCatalogue, findingFactory } from '../support/finding.ts'

export const EXECUTOR_FINDINGS = {
  'roll.unverified-executor': {
    summary: 'A command could not be verified to reach the intended member.',
    cause: 'The command runs on this machine, or myid could not be read through exec.',
    evidence: 'The member, and what prevented the check.',
    remedy:
      'Review the commands in the plan. Commands that run through exec are verified if it can read myid in dataDir.',
    source: 'zkops help hosts',
  },
} satisfies FindingCatalogue

export const executorFinding = findingFactory(EXECUTOR_FINDINGS)
