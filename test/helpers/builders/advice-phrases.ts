/* Names and values that read like the advice of zkops, for tests of the rule that users' text is never changed. */
import * as fc from 'fast-check'
import { GET_HOSTS, GET_ROOT, NEEDS_ROOT } from '../../../src/support/advice.ts'

/** A shell that runs any part of a name creates this file. */
export const WITNESS_FILE = 'PWN'

const PHRASES = [
  ...[GET_HOSTS, GET_ROOT, NEEDS_ROOT, 'Set exec in zkops.yaml', 'zkops init'],
  ...['zkops backup create', 'Run: zkops data repair', '"zkops roll resume"', '(zkops znode undo)', 'zkops log chop'],
]
const GLUE = [
  ...["'", '"', "' ", " '", "'\\''", '\\', '$', '`', '.', ':', '--member 2', 'next', 'remedy'],
  ...['On its host', 'on that host', 'sudo', `; touch ${WITNESS_FILE} #`, `$(touch ${WITNESS_FILE})`],
]

const glue = fc.array(fc.constantFrom(...GLUE), { maxLength: 2 })

/** Has at least one phrase that zkops completes in its own advice. */
export const hostileValue = fc
  .array(fc.tuple(glue, fc.constantFrom(...PHRASES), glue), { minLength: 1, maxLength: 2 })
  .map((parts) => parts.flat(2).join(' '))

/** The name of a znode or a file. */
export const hostileName = hostileValue.map((value) => `x ${value.replaceAll('/', '')}`)

/** A JSON value whose keys are those of the fields that hold advice. */
export const hostileDocument = fc.dictionary(
  fc.constantFrom('next', 'remedy', 'hint', 'command', 'undo', 'notes', 'detail', 'why', 'code', 'message'),
  hostileValue,
  { minKeys: 2, noNullPrototype: true },
)
