/* A unit or a login can give a server secret flags that no file beside its zoo.cfg shows. */

import type { Member, Setting } from '../../config/member.ts'
import { isSecretSetting } from '../../config/secret-settings.ts'
import { type LocalProcess, localServers } from '../../datadir/installation/processes.ts'
import { isSamePath } from '../../datadir/resolve/stores.ts'
import { flagsOfCommand, systemProperties } from '../../hosts/survey/flags.ts'

/** Adds the secret arguments of the server that runs on this host with the member's file. */
export function withRunningSecrets(member: Member): Member {
  const servers = localServers().filter(({ config }) => config && isSamePath(member.file, config))
  const secrets = servers.flatMap(argumentsOf).filter(isSecretSetting)
  if (secrets.length === 0) return member
  return { ...member, flags: new Map([...secrets.map((flag) => [flag.key, flag] as const), ...member.flags]) }
}

function argumentsOf({ pid, words }: LocalProcess): readonly Setting[] {
  const properties = [...systemProperties(flagsOfCommand(words))]
  return properties.map(([key, value]) => ({ key, value, file: `/proc/${pid}/cmdline`, line: 1 }))
}
