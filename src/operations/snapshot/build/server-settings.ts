/* Adds the system properties that a restored tree requires to a server's configuration files. */
import { parseProperties } from '../../../config/java/properties.ts'
import type { JoinerFile } from '../../../config/joiner/inputs.ts'
import { flagAssignment, flagFileName, type JvmEnv } from '../../../config/jvm-env.ts'
import type { Member } from '../../../config/member.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'
import type { MemberTextFile } from '../../../datadir/write/member-texts.ts'
import { flagOf, type RequiredProperty } from '../../../datadir/write/server-needs.ts'

const LINE_FEED = 0x0a

function launcherLines(properties: readonly RequiredProperty[], jvm: JvmEnv | null): string {
  const assignment = flagAssignment(jvm, properties.map(flagOf).join(' '))
  return `# The restored data requires these settings.\n${assignment}\n`
}

/** The `java.env` of a server that gets no other configuration. It is omitted if the defaults are enough. */
export function launcherTexts(properties: readonly RequiredProperty[]): readonly MemberTextFile[] {
  return properties.length === 0 ? [] : [{ name: 'java.env', text: launcherLines(properties, null) }]
}

/** Adds the properties to the files of a member modelled on `template`. If that has a higher limit, it is kept. */
export function withRequired(
  files: readonly JoinerFile[],
  properties: readonly RequiredProperty[],
  template: Member,
): readonly JoinerFile[] {
  const missingProperties = properties.filter(({ name, value }) => {
    const currentValue = template.flags.get(name)?.value
    const isSufficient = currentValue === value || Number(currentValue) >= Number(value)
    return !isSufficient
  })
  if (missingProperties.length === 0 && properties.every(({ name }) => name === 'jute.maxbuffer')) return files
  const launcher = flagFileName(template.jvm)
  const bytesOf = (name: string): Uint8Array => files.find((file) => file.name === name)?.bytes ?? new Uint8Array()
  const bytesByName = new Map(files.map(({ name, bytes }) => [name, bytes]))
  if (missingProperties.length > 0) {
    const oldBytes = bytesOf(launcher)
    const newline = oldBytes.length === 0 || oldBytes.at(-1) === LINE_FEED ? '' : '\n'
    bytesByName.set(
      launcher,
      Buffer.concat([oldBytes, Buffer.from(newline + launcherLines(missingProperties, template.jvm))]),
    )
  }
  // A key in zoo.cfg overrides the flag, and also applies where no launcher file is read, as in containers.
  if (properties.some(({ name }) => name === 'zookeeper.extendedTypesEnabled')) {
    const settings = new Map([['extendedTypesEnabled', 'true']])
    bytesByName.set('zoo.cfg', rewriteProperties(parseProperties(bytesOf('zoo.cfg')), settings))
  }
  return [...bytesByName].map(([name, bytes]) => ({ name, bytes }))
}
