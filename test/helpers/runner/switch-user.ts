import { attempt } from '../../../src/support/errors.ts'

/** Only root can change its user, and conda-forge's build of Node 20 has disabled the call. */
export const CAN_SWITCH_USER =
  attempt(() => {
    process.seteuid(process.geteuid())
    return process.geteuid() === 0
  }) === true
