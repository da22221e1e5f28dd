/* Reads the member directories that `recover apply` has written. */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readBytes } from '../../config/files/server-view.ts'
import { lastEntries, parseProperties } from '../../config/java/properties.ts'
import { javaTrim } from '../../config/java/values.ts'
import { COMPANION_NAMES, DYNAMIC_NAME, type JoinerFile } from '../../config/joiner/inputs.ts'
import { type MemberFiles, readMemberFiles } from '../../datadir/member-files.ts'
import { type Membership, membershipOf } from '../../net/observe/membership.ts'
import { throwFileError, ZkopsError } from '../../support/errors.ts'

/** The output of `recover apply`. The paths in its files are not followed: they may lead to old local files. */
export interface MemberDirectory extends MemberFiles {
  readonly id: number
  readonly directory: string
  readonly files: readonly JoinerFile[]
  /** The membership in its files, or null if they list no members. */
  readonly membership: Membership | null
  /** The directory in which its zoo.cfg will be installed, as far as it can be inferred from that file. */
  readonly confDir: string
}

const NAMES = ['zoo.cfg', DYNAMIC_NAME, 'myid', ...COMPANION_NAMES] as const

/** Throws `input.*` if the directory contains no member directories. */
export async function readMemberDirectories(directory: string): Promise<readonly MemberDirectory[]> {
  const names = await readdir(directory).catch(throwFileError(directory))
  const directories = names.filter(
    (name) => /^\d{1,3}$/.test(name) && readBytes(join(directory, name, 'zoo.cfg')) !== 'missing',
  )
  if (directories.length === 0) {
    throw new ZkopsError('input.no-members', `${directory} contains no member directories with a zoo.cfg`, {
      file: directory,
      hint: 'Pass the --output directory of zkops recover apply.',
    })
  }
  const ids = directories.map(Number).sort((a, b) => a - b)
  return Promise.all(ids.map((id) => readMemberDirectory(id, join(directory, String(id)))))
}

async function readMemberDirectory(id: number, dir: string): Promise<MemberDirectory> {
  const files = NAMES.flatMap((name): JoinerFile[] => {
    const bytes = readBytes(join(dir, name))
    return bytes instanceof Uint8Array ? [{ name, bytes }] : []
  })
  const lines = files
    .filter(({ name }) => name.startsWith('zoo.cfg'))
    .flatMap(({ bytes }) =>
      [...lastEntries(parseProperties(bytes))].map(([key, { value }]) => [key, javaTrim(value)] as const),
    )
  const dynamic = lines.find(([key]) => key === 'dynamicConfigFile')?.[1]
  return {
    id,
    directory: dir,
    files,
    ...(await readMemberFiles(dir)),
    membership: membershipOf(
      lines.map(([key, value]) => `${key}=${value}`),
      'file',
    ),
    confDir: dynamic?.replace(/\/[^/]*$/, '') ?? '/etc/zookeeper',
  }
}
