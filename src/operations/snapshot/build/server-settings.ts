/* Adds the system properties that a restored tree requires to a server's configuration files. */
import { parseProperties } from '../../../config/java/properties.ts'
import type { JoinerFile } from '../../../config/joiner/joiner.ts'
import { flagAssignment, flagFileName, type JvmEnv } from '../../../config/jvm-env.ts'
import type { Member } from '../../../config/member.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'
import type { MemberTextFile } from '../../../datadir/write/member-texts.ts'
import { flagOf, type RequiredProperty } from '../../../datadir/write/server-needs.ts'

function launcherLines(required: readonly RequiredProperty[], jvm: JvmEnv | null): string {
  const assignment = flagAssignment(jvm, required.map(flagOf).join(' '))
  return `# The restored data requires these settings.\n${assignment}\n`
}

/** The `java.env` of a server that gets no other configuration. It is omitted if the defaults are enough. */
export function launcherTexts(required: readonly RequiredProperty[]): readonly MemberTextFile[] {
  return required.length === 0 ? [] : [{ name: 'java.env', text: launcherLines(required, null) }]
}

/** Adds the properties to the files of a member modelled on `base`. If `base` has a higher limit, it is kept. */
export function withRequired(
  files: readonly JoinerFile[],
  required: readonly RequiredProperty[],
  base: Member,
): readonly JoinerFile[] {
  const missing = required.filter(({ name, value }) => {
    const present = base.flags.get(name)?.value
    return present !== value && !(Number(present) >= Number(value))
  })
  if (missing.length === 0 && required.every(({ name }) => name === 'jute.maxbuffer')) return files
  const launcher = flagFileName(base.jvm)
  const bytesOf = (name: string): Uint8Array => files.find((file) => file.name === name)?.bytes ?? new Uint8Array()
  const changed = new Map(files.map(({ name, bytes }) => [name, bytes]))
  if (missing.length > 0) {
    const old = bytesOf(launcher)
    const newline = old.length === 0 || old.at(-1) === 0x0a ? '' : '\n'
    changed.set(launcher, Buffer.concat([old, Buffer.from(newline + launcherLines(missing, base.jvm))]))
  }
  // A key in zoo.cfg overrides the flag, and also applies where no launcher file is read, as in containers.
  if (required.some(({ name }) => name === 'zookeeper.extendedTypesEnabled')) {
    const wanted = new Map([['extendedTypesEnabled', 'true']])
    changed.set('zoo.cfg', rewriteProperties(parseProperties(bytesOf('zoo.cfg')), wanted))
  }
  return [...changed].map(([name, bytes]) => ({ name, bytes }))
}
