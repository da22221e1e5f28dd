/** Only root can change its user. */
export const CAN_SWITCH_USER = process.geteuid() === 0
