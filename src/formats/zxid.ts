/* A zxid has the leader's epoch in its upper half and a counter, starting at 1, in its lower half (ZxidUtils). */

export const epochOf = (zxid: bigint): bigint => zxid >> 32n

export const counterOf = (zxid: bigint): bigint => zxid & 0xffff_ffffn

/** The zxid with counter 0, which precedes the first transaction of an epoch. */
export const startOfEpoch = (epoch: bigint): bigint => epoch << 32n

/** Whether `zxid` starts a later epoch. This does not show whether the earlier epoch is complete. */
export function beginsEpoch(before: bigint, zxid: bigint): boolean {
  return epochOf(zxid) > epochOf(before) && counterOf(zxid) === 1n
}

/** The first transaction of a standalone server, or of an ensemble. */
export const isInitialZxid = (zxid: bigint): boolean => zxid === 1n || zxid === 0x1_0000_0001n

/** Whether no transaction is missing between two zxids. `before` is null at the start of the history. */
export function follows(before: bigint | null, zxid: bigint): boolean {
  return before === null ? isInitialZxid(zxid) : zxid <= before + 1n || beginsEpoch(before, zxid)
}
