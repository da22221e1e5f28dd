/* Flags that only the commands of the backup topic share. */

import * as Flags from '@oclif/core/flags'
import { REPO } from './backup.ts'
import { inGroup, REPEATABLE } from './common.ts'
import { ADDRESS } from './input.ts'
import { LIVE } from './live.ts'

export const REPOSITORY = {
  ...inGroup('REPOSITORY', { ...REPO, ensemble: LIVE.ensemble, inventory: LIVE.inventory }),
  ...ADDRESS,
}

export const WRITE_FLAGS = inGroup('REPOSITORY', {
  recipient: Flags.string({
    summary: 'Age recipient (public key) to encrypt a new repository to. Repeat for several.',
    helpValue: '<age1…>',
    ...REPEATABLE,
  }),
  'no-create': Flags.boolean({
    summary: 'Never create the repository. Use this in jobs, where a missing one means an unmounted volume.',
  }),
  timeline: Flags.integer({
    summary: 'Timeline that the data continues, if it has nothing in common with the repository.',
    min: 1,
  }),
})
