/** The words that stand for a command, with its id. */
export const SHORT_FORMS: ReadonlyMap<string, string> = new Map([['init', 'config:inventory:init']])
