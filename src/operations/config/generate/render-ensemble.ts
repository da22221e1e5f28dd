/* Renders all files of config generate in memory: those of each member, and the extras. */

import { basename } from 'node:path'
import { withoutAdminLeak } from '../../../config/profiles/admin-values.ts'
import type { NewMember } from '../../../config/profiles/members.ts'
import { openFiles } from '../../../config/profiles/sizing.ts'
import { valuesFor } from '../../../config/profiles/values.ts'
import { adoptedPaths, adoptedValues, withOwnCollector } from './adopted.ts'
import { checkClientPorts } from './client-ports.ts'
import { withEarlierDirectories } from './earlier-directories.ts'
import type { GeneratedMember } from './extras/extra.ts'
import { type PreservedFields, withImmutableFields } from './extras/immutable-fields.ts'
import { extraFiles } from './extras/index.ts'
import { withJobInstallers } from './extras/jobs.ts'
import { memberInstaller, type NewFile } from './files.ts'
import type { GenerateOptions } from './generate.ts'
import { checkedName, memberPathsOf } from './options.ts'
import { filesIn, type Output, type ReadFile } from './output.ts'
import type { ResolvedOptions } from './resolve.ts'
import type { Installer } from './service.ts'

/** The last component of a path, if it needs no quoting. */
const PLAIN_FILE_NAME = /(?<=\/)[\w.@+-]+$/

interface RenderedEnsemble {
  readonly generated: readonly GeneratedMember[]
  readonly installers: readonly Installer[]
  /** The files of --with. */
  readonly extras: PreservedFields
  /** All files, including the extras. */
  readonly files: readonly NewFile[]
  readonly output: Output
}

/** Throws `usage`, `input.*`. */
export function renderEnsemble(resolvedOptions: ResolvedOptions, options: GenerateOptions): RenderedEnsemble {
  const { inputs, wanted, paths } = resolvedOptions
  const { output: directory = '', units } = options
  // An installation goes onto empty hosts, so earlier files do not describe a deployment.
  const before: ReadFile = units === undefined ? filesIn(directory) : () => undefined

  const generated = inputs.members.map((member) => generateMember(member, resolvedOptions, options, before))
  checkClientPorts(generated, options.extras, wanted.inventory)
  const installers = generated.map((server) => installerFor(server, resolvedOptions, options))

  const name = checkedName(options.name)
  const extraInputs = { ...inputs, name, paths, generated, before, inventory: wanted.inventory }
  const extras = withImmutableFields(extraFiles(options, extraInputs), before)
  const memberFiles = installers.flatMap((installer, i) => {
    const files = outputFiles(installer)
    return options.adopted === undefined ? files : files.filter(({ name }) => belongsInGit(name, generated[i]!))
  })
  const files = [...memberFiles, ...withJobInstallers(extras.files, options.mailTo)]
  const output: Output = { directory, before, after: (path) => files.find((file) => file.name === path)?.text }

  return { generated, installers, extras, files, output }
}

function generateMember(
  member: NewMember,
  { inputs, paths }: ResolvedOptions,
  options: GenerateOptions,
  before: ReadFile,
): GeneratedMember {
  // An inventory names a dataLogDir only if it is separate. Files that already have one keep it.
  const hasOneDirectory =
    member.own.dataDir !== undefined &&
    options.logDir === undefined &&
    !/^dataLogDir=/m.test(before(`${member.id}/zoo.cfg`) ?? '')
  const runningConfig = options.adopted?.get(member.id)
  if (runningConfig === undefined) {
    const newPaths = memberPathsOf(member, hasOneDirectory ? { ...paths, logDir: null } : paths)
    const ownPaths = withEarlierDirectories(newPaths, member, options, before)
    return { member, paths: ownPaths, values: valuesFor(member, ownPaths, inputs) }
  }

  const chosenKeys = [...inputs.set.keys()]
  if (options.superuser !== undefined) chosenKeys.push('reconfigEnabled', 'standaloneEnabled')
  const ownPaths = adoptedPaths(runningConfig, paths)
  const profileValues = withOwnCollector(runningConfig, valuesFor(member, ownPaths, inputs), inputs.jvmFlags)
  // The settings that the member keeps may have secrets too.
  const values = withoutAdminLeak(adoptedValues(runningConfig, profileValues, chosenKeys), inputs)
  const confName = runningConfig.file.match(PLAIN_FILE_NAME)?.[0]
  return { member, confName, paths: ownPaths, values }
}

function installerFor(
  server: GeneratedMember,
  { inputs, zookeeperHome }: ResolvedOptions,
  { units, kafkaLauncher, javaHomes, adopted }: GenerateOptions,
): Installer {
  const { release, profile, facts } = inputs
  const id = Number(server.member.id)
  return memberInstaller({
    ...server,
    release,
    profile: profile.name,
    openFiles: openFiles(profile, facts),
    zookeeperHome,
    unit: units?.get(id),
    kafkaLauncher,
    javaHome: javaHomes?.get(id),
    javaEnv: adopted?.get(server.member.id)?.javaEnv,
  })
}

/**
 * A running member is installed already, and keeps its unit and its logging. Its myid tells config lint whose files these
 * are. A dynamic file with a version in its name is written by the servers.
 */
function belongsInGit(path: string, { values }: GeneratedMember): boolean {
  const dynamicFile = values.find(({ key }) => key === 'dynamicConfigFile')?.value ?? ''
  return ['zoo.cfg', 'java.env', 'myid', basename(dynamicFile)].includes(basename(path))
}

export function outputFiles({ id, files }: Installer): readonly NewFile[] {
  return files.map(({ name, bytes }) => ({ name: `${id}/${name}`, text: String(bytes) }))
}
