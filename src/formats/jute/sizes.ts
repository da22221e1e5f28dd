/* The sizes of Jute's types. Hot loops use them, and the bundler inlines constants only from a module without imports. */

export const BOOLEAN_BYTES = 1
export const INT_BYTES = 4
export const LONG_BYTES = 8
/** The length -1 of a null buffer, when it is read as unsigned. */
export const NULL_LENGTH = 0xffffffff
