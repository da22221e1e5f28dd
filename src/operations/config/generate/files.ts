/* Renders the files of one member from its values and the templates. */

import { formatEntry } from '../../../config/java/properties.ts'
import { DEBIAN_HOME } from '../../../config/jvm-env.ts'
import type { GeneratedValue, MemberPaths } from '../../../config/profiles/generated-value.ts'
import type { NewMember } from '../../../config/profiles/members.ts'
import { PURGE_JOB_COMMENT, PURGE_JOB_REASON } from '../../../config/purge-job.ts'
import type { Release } from '../../../config/release.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import { mergedJavaEnv } from './adopted-java-env.ts'
import {
  APACHE_LAUNCHER,
  DEFAULT_USER,
  type HostSoftware,
  type Installer,
  installScript,
  plainRequirements,
  serviceUnit,
  UNIT_DIRECTORY,
} from './service.ts'
import { rendered } from './templates.ts'

export interface NewFile {
  /** The path relative to --output. */
  readonly name: string
  readonly text: string
  /** The scheduled job that the file belongs to, by the name of its template. */
  readonly job?: string | undefined
}

export interface ConfInputs {
  readonly release: Release
  /** The name of the profile. */
  readonly profile: string
  /** Identifies the member or members that the files are for. */
  readonly label: string
  readonly values: readonly GeneratedValue[]
  /** Absent in containers. */
  readonly zookeeperHome?: string
  /** The text of the java.env of a member that already runs. */
  readonly javaEnv?: string | undefined
}

export interface FileInputs extends Omit<ConfInputs, 'label'>, HostSoftware {
  readonly member: NewMember
  readonly paths: MemberPaths
  readonly openFiles: number
  /** The unit that the inventory's commands name. */
  readonly unit: string | undefined
  readonly zookeeperHome: string
}

/** Returns the names of the files that `confFiles` creates. */
export function confFileNames(release: Release, zookeeperHome?: string): readonly string[] {
  // Debian's package has no Logback.
  const loggingFile = release.minor >= 8 && zookeeperHome !== DEBIAN_HOME ? 'logback.xml' : 'log4j.properties'
  return ['zoo.cfg', ...(release.minor > 4 ? ['zoo.cfg.dynamic'] : []), 'java.env', loggingFile]
}

/** Renders the files that a server reads at startup. */
export function confFiles({ release, profile, label, values, zookeeperHome, javaEnv }: ConfInputs): readonly NewFile[] {
  const valuesIn = (destination: GeneratedValue['place']) => values.filter((value) => value.place === destination)
  // ZooKeeper 3.4 has no dynamic file, so its groups and weights belong in zoo.cfg.
  const zooCfgText = formatWithComments(
    [...valuesIn('zoo.cfg'), ...(release.minor > 4 ? [] : valuesIn('dynamic'))],
    ({ key, value }) => formatEntry(key, value),
  )
  const needsSuperuser =
    values.some(({ key }) => key === SUPER_DIGEST_KEY) &&
    values.some(({ key, value }) => key === 'reconfigEnabled' && value === 'true')
  const settings = [
    zooCfgText,
    ...(needsSuperuser ? ['# zkops-ignore: config.super-digest -- Reconfig requires it.'] : []),
    ...(values.some(({ why }) => why === PURGE_JOB_REASON) ? [PURGE_JOB_COMMENT] : []),
  ].join('\n\n')
  const templateValues: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    'zoo.cfg': { id: label, profile, zookeeper: release.line, settings },
    'zoo.cfg.dynamic': {
      members: valuesIn('dynamic')
        .map(({ key, value }) => formatEntry(key, value))
        .join('\n'),
    },
  }
  return confFileNames(release, zookeeperHome).map((name) => ({
    name,
    text:
      name === 'java.env'
        ? javaEnvText(valuesIn('java.env'), javaEnv)
        : rendered(`config/${name}`, templateValues[name] ?? {}),
  }))
}

/** The first line of a new member sets SERVER_JVMFLAGS. A running member keeps the flags of its own file and of its unit. */
function javaEnvText(values: readonly GeneratedValue[], ownText: string | undefined): string {
  const lines = formatWithComments(values, (value, i) => flagLine(value, i > 0 || ownText !== undefined))
  const text = rendered('config/java.env', { flags: lines })
  const flags = values.map(({ key, value }) => key + value)
  return ownText === undefined ? text : mergedJavaEnv(ownText, text, flags)
}

/** The unit's name contains the id only if several members share the host, in which case `onHost` is not null. */
export function unitName({ id, onHost }: Pick<NewMember, 'id' | 'onHost'>): string {
  return onHost === null ? 'zookeeper.service' : `zookeeper-${id}.service`
}

/** Renders all files that install one member on a host, with their destinations and the programs that they require. */
export function memberInstaller(inputs: FileInputs): Installer {
  const { release, member, paths, openFiles, zookeeperHome, javaHome, unit = unitName(member) } = inputs
  const id = String(member.id)
  const { confDir, dataDir } = paths
  const logDir = paths.logDir ?? dataDir
  const values = { id, confDir, dataDir, logDir }
  const confNames = confFileNames(release, zookeeperHome)
  const files = [
    ...confFiles({ ...inputs, label: id }),
    { name: 'myid', text: rendered('config/myid', { id }) },
    // Releases that support db.autocreate need this file for the first start.
    ...(release.minor >= 6 ? [{ name: 'initialize', text: rendered('config/initialize', {}) }] : []),
    { name: unit, text: serviceUnit({ ...values, openFiles, zookeeperHome }, inputs) },
    {
      name: 'install.sh',
      text: installScript('config/install.sh', { ...values, confFiles: confNames.join(' '), unit }),
    },
  ].map(({ name, text }) => ({ name, bytes: Buffer.from(text) }))
  const requires = plainRequirements(
    inputs.kafkaLauncher ?? zookeeperHome + APACHE_LAUNCHER,
    javaHome === undefined ? 'java' : `${javaHome}/bin/java`,
  )
  const destinations = new Map([
    ...confNames.map((name) => [`${confDir}/${name}`, name] as const),
    [`${UNIT_DIRECTORY}/${unit}`, unit],
  ])
  return { ...values, id: Number(id), line: member.line, unit, user: DEFAULT_USER, files, requires, destinations }
}

function formatWithComments(
  values: readonly GeneratedValue[],
  formatLine: (value: GeneratedValue, i: number) => string,
): string {
  return values.map((value, i) => `# ${value.why}\n${formatLine(value, i)}`).join('\n\n')
}

/** One line of java.env. */
function flagLine({ key, value }: GeneratedValue, appends: boolean): string {
  // Java does not start without the GC log's directory, and zkEnv.sh sets the default of ZOO_LOG_DIR only after reading
  // java.env. A flag that uses the variable is therefore added only if the variable is set.
  const flag = value.startsWith('$ZOO_LOG_DIR/') ? `\${ZOO_LOG_DIR:+${key}${value}}` : key + value
  return `SERVER_JVMFLAGS="${appends ? '$SERVER_JVMFLAGS ' : ''}${flag}"`
}
