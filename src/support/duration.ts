const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** A number with ms, s, m, h or d, in milliseconds; undefined for anything else. */
export function durationMs(input: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/.exec(input)
  return match === null ? undefined : Math.round(Number(match[1]) * UNIT_MS[match[2]!]!)
}

/** `1.5 s`. */
export const secondsText = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
