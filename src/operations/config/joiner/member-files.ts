/* Collects the inputs for a new member's files and checks the result, for any source. */
import { basename, dirname, join } from 'node:path'
import type { SiteFile } from '../../../change/install/stage.ts'
import { launcherFlags } from '../../../config/client/launcher.ts'
import { readLauncherEnv } from '../../../config/files/launcher-env.ts'
import { isProblem } from '../../../config/files/problem.ts'
import { readBytes } from '../../../config/files/server-view.ts'
import type { Joiner } from '../../../config/joiner/addresses.ts'
import { joinerFinding } from '../../../config/joiner/findings.ts'
import {
  COMPANION_NAMES,
  DYNAMIC_NAME,
  type JoinerFile,
  type JoinerInputs,
  type JoinerPaths,
} from '../../../config/joiner/inputs.ts'
import { flagFileName, type JvmEnv, propertyValues } from '../../../config/jvm-env.ts'
import type { Member } from '../../../config/member.ts'
import { verdictInMemory } from '../../../config/verdict/memory-view.ts'
import type { Refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'

/** Reads the launcher and logging files next to a member's zoo.cfg. */
export function companionsOf({ file, jvm }: Member): readonly JoinerFile[] {
  return COMPANION_NAMES.flatMap((name) => {
    if (name === 'environment' && flagFileName(jvm) !== name) return []
    const bytes = readBytes(join(dirname(file), name))
    return isProblem(bytes) ? [] : [{ name, bytes }]
  })
}

/** Returns the JVM flags that a launcher derives from these files, or null if none is a launcher file. */
export function launcherOf(files: readonly SiteFile[]): JvmEnv | null {
  return readLauncherEnv('.', (file) =>
    files.filter(({ name }) => name === file).map(({ bytes }) => ({ file, text: Buffer.from(bytes).toString() })),
  )
}

export interface GeneratedJoiner {
  readonly own: Joiner
  readonly files: readonly JoinerFile[]
  readonly paths: JoinerPaths
  /** The output directory of its files. */
  readonly directory: string
  /** The name of its systemd unit. */
  readonly unit: string
  /** A member is on the same host. */
  readonly sharesHost?: boolean
}

/** Checks the files with the model of the server's parser. */
export function parserRefusal(
  id: bigint,
  files: readonly JoinerFile[],
  { paths, release }: Pick<JoinerInputs, 'paths' | 'release'>,
): Refusal | undefined {
  const bytes = (name: JoinerFile['name']) => files.find((file) => file.name === name)?.bytes
  const dynamic = bytes(DYNAMIC_NAME)
  const filesInMemory = {
    path: `${paths.confDir}/zoo.cfg`,
    zooCfg: bytes('zoo.cfg')!,
    dynamic: dynamic === undefined ? null : { path: `${paths.confDir}/${DYNAMIC_NAME}`, bytes: dynamic },
    myid: String(id),
    flags: propertyValues(launcherOf(files)),
  }
  const { serverError } = verdictInMemory(filesInMemory, release)
  if (serverError === null) return undefined
  const why = `ZooKeeper ${release.name} would reject the files: ${serverError}`
  return { code: 'refused.rejected', why, counterexample: { serverError } }
}

const OWN_FILES = /(key|trust)Store\.(location|passwordPath)$|keytab|login\.config$/i

/** Reports configured files whose contents differ for each member. */
export function ownFiles(member: Member): readonly Finding[] {
  const fileSettings = [...member.settings.values(), ...member.flags.values()].filter(({ key }) => OWN_FILES.test(key))
  if (fileSettings.length === 0) return []
  const message = `the new member needs its own ${fileSettings.map(({ key }) => key).join(', ')}`
  const evidence = { files: fileSettings.map(({ key, value }) => ({ key, value })) }
  return [joinerFinding('joiner.own-files', 'info', message, { file: member.file, evidence })]
}

/** Reports the files that the copied settings of zkCli.sh name. zkops uses them too, when it runs on the new member. */
export function clientFiles({ file, flags }: Member, companions: readonly JoinerFile[]): readonly Finding[] {
  const readFile = (path: string): string | undefined => {
    const companion = companions.find(({ name }) => name === basename(path))
    return companion && Buffer.from(companion.bytes).toString()
  }
  const serverPaths = [...flags.values()].map(({ value }) => value)
  const files = launcherFlags({ directory: dirname(file), variables: {}, readFile }).client.flatMap(({ text }) => {
    const [, key = '', value = ''] = /^-D([^=]+)=(.*)/.exec(text) ?? []
    return OWN_FILES.test(key) && !serverPaths.includes(value) ? [{ key, value }] : []
  })
  if (files.length === 0) return []
  const message = `zkCli.sh and zkops on the new member need ${files.map(({ value }) => value).join(', ')}`
  const remedy = 'Copy the files from a member, with their owners and modes.'
  return [joinerFinding('joiner.own-files', 'info', message, { evidence: { files }, remedy })]
}
