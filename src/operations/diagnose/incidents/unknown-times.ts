/*
 * The times of a log without timestamps are NaN, and so are their differences. Unlike `<=` and `>=`, these comparisons
 * hold if a value is unknown, so that such a log still counts as evidence.
 */

export const mayBeAtMost = (value: number, max: number): boolean => !(value > max)

export const mayBeAtLeast = (value: number, min: number): boolean => !(value < min)

export const mayBeBetween = (value: number, min: number, max: number): boolean =>
  mayBeAtLeast(value, min) && mayBeAtMost(value, max)
