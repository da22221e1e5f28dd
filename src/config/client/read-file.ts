import { ZkopsError } from '../../support/errors.ts'
import { readBounded, type SizeLimit } from '../../support/limits.ts'
import type { MemberFiles } from './settings.ts'

/** Returns a file that was read on a member, or else reads it on this machine. Throws `input.*`. */
export function readCredentialFile(file: string, limit: SizeLimit, memberFiles?: MemberFiles): Buffer {
  const content = memberFiles?.contents.get(file)
  if (content instanceof ZkopsError) throw content
  return content ?? readBounded(file, limit)
}
