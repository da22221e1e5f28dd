import { ZkopsError } from '../../support/errors.ts'
import { configsAt } from './find-configs.ts'
import { type LoadedMember, loadMember } from './load.ts'

const PROBLEM_MESSAGES = {
  missing: 'does not exist',
  directory: 'contains no zoo.cfg',
  hidden: 'cannot be opened: permission denied',
  denied: 'cannot be opened: permission denied',
  special: 'is not a regular file',
} as const

/** Loads a single configuration. Throws `input.missing` or `input.unreadable` if it cannot be read. */
export function readMember(path: string): LoadedMember {
  const [first, ...others] = configsAt(path)
  if (others.length > 0) {
    throw new ZkopsError('usage', `${path} contains ${others.length + 1} configurations: expected one`, {
      hint: `Pass one of them, for example ${first!.file}.`,
    })
  }
  return requireReadable(loadMember(first!.file))
}

export function requireReadable(loaded: LoadedMember): LoadedMember {
  const { problem, member } = loaded
  if (problem !== null) {
    const code = problem === 'missing' ? 'input.missing' : 'input.unreadable'
    throw new ZkopsError(code, `${member.file} ${PROBLEM_MESSAGES[problem]}`, { file: member.file })
  }
  const { error } = member.properties
  if (error === null) return loaded
  throw new ZkopsError('input.malformed', `${member.file}, line ${error.line}: ${error.message}`, {
    file: member.file,
    hint: 'Write a literal backslash as two backslashes. No server can read the file until this is fixed.',
  })
}
