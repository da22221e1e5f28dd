/* The character codes that the parsers of log lines compare. */

export const TAB = 0x09
export const LINE_FEED = 0x0a
export const CARRIAGE_RETURN = 0x0d
export const SPACE = 0x20
export const COMMA = 0x2c
export const PERIOD = 0x2e
export const ZERO = 0x30
export const NINE = 0x39
export const CAPITAL_A = 0x41
export const OPENING_BRACKET = 0x5b
export const CLOSING_BRACKET = 0x5d
export const OPENING_BRACE = 0x7b
