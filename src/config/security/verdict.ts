/*
 * The answers to whether a store, a certificate or a login will work.
 *
 * This directory alone gives them, and ensemble/security/ reads the evidence. verifiers.ts says who verifies a
 * certificate, and a test compares chain.ts with Java's trust manager.
 */

type StoreFault = 'missing' | 'access' | 'timeout' | 'password' | 'format' | 'no-key'

export interface Problem {
  readonly answer: 'no' | 'unknown'
  readonly fault: StoreFault | 'untrusted' | 'chain' | 'expired' | 'usage' | 'host' | 'login'
  /** FIPS mode rules out DIGEST-MD5. */
  readonly cause?: 'fips-digest' | undefined
  readonly why: string
  /** An unknown answer has a remedy only if a failure is likely, and is then a warning. */
  readonly remedy?: string | undefined
}

export type Verdict = { readonly answer: 'yes' } | Problem

export const WORKS: Verdict = { answer: 'yes' }

export function fails(fault: Problem['fault'], why: string, remedy?: string): Problem {
  return { answer: 'no', fault, why, remedy }
}

export function undecided(fault: Problem['fault'], why: string, remedy?: string): Problem {
  return { answer: 'unknown', fault, why, remedy }
}

/** Returns the first failure, or else the first warning, or else the first unknown answer. */
export function worstOf(verdicts: readonly Verdict[]): Verdict {
  const problems = verdicts.filter((verdict) => verdict.answer !== 'yes')
  return problems.find(({ answer }) => answer === 'no') ?? problems.find(({ remedy }) => remedy) ?? problems[0] ?? WORKS
}

/** Like `worstOf`, but names all failures, so that they can be corrected together. */
export function allOf(verdicts: readonly Verdict[]): Verdict {
  const failures = verdicts.filter((verdict): verdict is Problem => verdict.answer === 'no')
  if (failures.length < 2) return worstOf(verdicts)
  const whys = new Set(failures.map(({ why }) => why))
  const remedies = new Set(failures.flatMap(({ remedy }) => remedy ?? []))
  return fails(failures[0]!.fault, [...whys].join('; '), [...remedies].join('. ') || undefined)
}

/** Turns a failure that rests on an assumption into a warning. */
export const asLikely = (problem: Problem): Problem => ({ ...problem, answer: 'unknown' })
