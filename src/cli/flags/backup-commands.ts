/* Flags that only the commands of the backup topic share. */

import * as Flags from '@oclif/core/flags'
import { REPO } from './backup.ts'
import { REPEATABLE } from './common.ts'
import { LIVE } from './live.ts'

export const REPOSITORY = {
  ...REPO,
  ensemble: { ...LIVE.ensemble, helpGroup: 'REPOSITORY' },
  inventory: { ...LIVE.inventory, helpGroup: 'REPOSITORY' },
}

export const WRITE_FLAGS = {
  recipient: Flags.string({
    summary: 'Age recipient (public key) to encrypt a new repository to. Repeat for several.',
    helpValue: '<age1…>',
    helpGroup: 'REPOSITORY',
    ...REPEATABLE,
  }),
  'no-create': Flags.boolean({
    summary: 'Never create the repository. Use this in jobs, where a missing one means an unmounted volume.',
    helpGroup: 'REPOSITORY',
  }),
  timeline: Flags.integer({
    summary: 'Timeline that the data continues, if it has nothing in common with the repository.',
    helpGroup: 'REPOSITORY',
    min: 1,
  }),
}
