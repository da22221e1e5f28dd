/* The highest byte of a session id is the lowest byte of its server's id (SessionTrackerImpl.initializeNextSessionId). */

const SERVER_ID_SHIFT = 56n

/** The number of server ids that session ids can distinguish. */
export const SESSION_SERVER_IDS = 256

export const serverIdOfSession = (sessionId: bigint): number => Number(BigInt.asUintN(64, sessionId) >> SERVER_ID_SHIFT)
