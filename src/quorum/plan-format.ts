/** The format version of a saved membership plan. */
export const PLAN_FORMAT = 1
