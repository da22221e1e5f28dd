/* A new changing command needs a job with canaries, or a reason why it has none. */
import { type Exceptions, testEveryChangingCommand } from '../sabotage/changing-commands.ts'
import { FILE_JOBS } from '../sabotage/file-jobs.ts'
import { ENSEMBLE_JOBS, STANDALONE_JOBS, WRITES_NO_FILE } from './jobs.ts'

const EXCEPTIONS: Exceptions = [
  [WRITES_NO_FILE, "It changes a member only through its supervisor or its server, and writes the caller's journal."],
  [/^(znode (?!cp).*|health canary)$/, "It writes only znodes, and undo files in the caller's state directory."],
  [/^maintenance .*/, 'It writes a znode, and replaces only a window file of an earlier release.'],
  [/^shell$/, 'It runs the znode commands.'],
  [/^backup archive$/, 'It runs until it is stopped, and stores its objects as backup create does.'],
  [/^roll resume$/, 'It runs the remaining steps of a roll, which has its own job.'],
  [/^roll abort$/, "It only closes the journal in the caller's state directory."],
  [/^(sandbox .*|demo)$/, "Its servers run as the caller, in the caller's own directories."],
]

testEveryChangingCommand([...FILE_JOBS, ...STANDALONE_JOBS, ...ENSEMBLE_JOBS], EXCEPTIONS)
