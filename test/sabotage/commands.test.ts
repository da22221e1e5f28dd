/* A new changing command needs a sabotage job, or a reason why it has none. */
import { type Exceptions, testEveryChangingCommand } from './changing-commands.ts'
import { FILE_JOBS } from './file-jobs.ts'
import { MEMBERSHIP_CHANGES, REPAIRS, RESTORES, ROLLS } from './host-jobs.ts'
import { ZNODE_JOBS } from './znode-jobs.ts'

const EXCEPTIONS: Exceptions = [
  [/^backup archive$/, 'It runs until it is stopped, and stores its objects as backup create does.'],
  [/^health canary$/, 'It removes what it writes, so no witness can see its goal afterwards.'],
  [/^maintenance .*/, 'If its one write has no effect, the checks alert, or the window ends by itself.'],
  [/^shell$/, 'It runs the znode commands, which have their own jobs.'],
  [/^roll abort$/, 'It only closes the journal. If that has no effect, the next change reports the unfinished roll.'],
  [/^(sandbox .*|demo)$/, 'It manages disposable local servers, and starts and signals their processes itself.'],
]

const jobs = [...FILE_JOBS, ...ZNODE_JOBS, ...RESTORES, ...REPAIRS, ...ROLLS, ...MEMBERSHIP_CHANGES]
testEveryChangingCommand(jobs, EXCEPTIONS)
