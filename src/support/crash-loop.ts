/** A server that has run for this long has got past its start. */
export const BRIEF_RUN_MS = 60_000

/**
 * Whether a server that does not answer is in a crash loop. A supervisor adds up its restarts over months, so the latest
 * run must also be brief.
 */
export function isCrashLoop(restarts: number, latestRunMs: number): boolean {
  return restarts >= 2 && latestRunMs < BRIEF_RUN_MS
}
