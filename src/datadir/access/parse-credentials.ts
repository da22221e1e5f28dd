/* Parses the ids and capabilities of a process or user, as Linux reports them. Pure. */

import { type Account, ALL_RIGHTS, type Credentials, READ, SEARCH } from './permissions.ts'

const CAP_DAC_OVERRIDE = 2
const CAP_DAC_READ_SEARCH = 4

/** Parses /proc/PID/status. */
export function credentialsOf(status: string): Credentials | undefined {
  const numbers = (name: string): readonly number[] =>
    (new RegExp(`^${name}:(.*)`, 'm').exec(status)?.[1]?.match(/\d+/g) ?? []).map(Number)
  // The fourth id is the one that file systems check.
  const uid = numbers('Uid')[3]
  const gid = numbers('Gid')[3]
  if (uid === undefined || gid === undefined) return undefined
  // Both capabilities are in the last hexadecimal digit of the mask.
  const capabilities = Number.parseInt(/^CapEff:\s*\w*(\w)$/m.exec(status)?.[1] ?? '0', 16)
  const readsAll = capabilities & CAP_DAC_READ_SEARCH ? READ | SEARCH : 0
  const overrides = capabilities & CAP_DAC_OVERRIDE ? ALL_RIGHTS : readsAll
  return { uid, groups: [gid, ...numbers('Groups')], hasAllGroups: true, overrides }
}

/** Parses the output of id, such as "uid=999(zk) gid=999(zk) groups=999(zk),4(adm)". */
export function accountFromId(output: string): Account | undefined {
  const withoutNames = output.replaceAll(/\(.*?\)| context=.*/g, '')
  const [uid, ...groups] = withoutNames.match(/(?<=[=,])\d+/g) ?? []
  return uid === undefined ? undefined : { uid: Number(uid), groups: groups.map(Number) }
}
