/** A walk reports its progress once for this number of znodes. */
export const ZNODES_PER_UPDATE = 256
