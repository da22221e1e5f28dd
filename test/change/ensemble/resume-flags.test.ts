import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { journalAuthor } from '../../../src/change/ensemble/author.ts'
import type { Journal } from '../../../src/change/ensemble/journal.ts'
import { changeStatus } from '../../../src/change/ensemble/status.ts'
import { portableFlags } from '../../../src/change/ensemble/unfinished.ts'
import { emptyPlan } from '../../../src/support/change.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { forProd } from '../../helpers/cli/invocation.ts'

const LOGIN = ' --ensemble prod --auth-user super --password-file /pw'

function resumeOf(kind: string, undo: string, flags?: string): string | null {
  const by = { ...journalAuthor(), pid: 0 }
  const head = { id: 'j', kind, ensemble: 'prod', members: [], startedAt: '', by, data: null, file: '', entries: [] }
  const journal: Journal = { ...head, plan: emptyPlan(kind, {}, undo), ...(flags === undefined ? {} : { flags }) }
  return forProd(changeStatus(journal).resume!)
}

test('the resume command has the flags of the change, not those of the status command', () => {
  expect(resumeOf('roll', 'nothing', ' --inventory /z.yaml --ensemble prod')).toBe(
    'zkops roll resume --inventory /z.yaml --ensemble prod',
  )
})

test('a journal without flags yields those of its undo command, or of the status command', () => {
  expect(resumeOf('reconfig', `zkops reconfig remove 4 --accept leader${LOGIN}`)).toBe(`zkops reconfig resume${LOGIN}`)
  expect(resumeOf('roll', 'nothing')).toBe('zkops roll resume --ensemble prod')
})

test('file names are recorded as absolute paths', () => {
  expect(portableFlags(" --ensemble prod --password-file 'my pw'")).toBe(
    ` --ensemble prod --password-file ${quoted(resolve('my pw'))}`,
  )
})
