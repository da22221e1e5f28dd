/* A standalone server needs a myid file before it can start as an ensemble of one. */

import type { RollMember } from '../../../change/restart/view.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { quoted } from '../../../support/shell-words.ts'
import { runOnMember } from '../../roll/member-config.ts'
import type { RollEnv } from '../../roll/work.ts'
import type { MemberSurvey } from './survey.ts'

interface MyidPlan {
  /** The file to create, if it does not exist. */
  readonly create?: string
  readonly refused?: Refusal
}

export async function planMyid({ member, file }: MemberSurvey, env: RollEnv): Promise<MyidPlan> {
  const refuse = (why: string): MyidPlan => ({ refused: refusal('myid', why, { server: member.id }) })
  const listed = env.found.target.servers.find(({ id }) => id === member.id)
  const dataDir = [file?.get('dataDir'), listed?.dataDir].find((path) => path?.startsWith('/'))
  if (dataDir == null)
    return refuse(`cannot create myid: dataDir of ${member.name} is relative. Set its absolute dataDir in zkops.yaml`)
  const path = `${dataDir}/myid`
  const script = `if [ -e ${quoted(path)} ]; then head -n 1 ${quoted(path)}; elif [ -w ${quoted(dataDir)} ]; then echo missing; else echo denied; fi`
  const found = String(await runOnMember(member, script, env)).trim()
  if (found === 'missing') return { create: path }
  if (found === 'denied') return refuse(`cannot create ${path}: the directory is not writable through "exec"`)
  if (found === String(member.id)) return {}
  return refuse(
    `${path} contains "${found}", but zkops.yaml lists the server with id ${member.id}. Correct one of them`,
  )
}

/** Creates the file atomically, and leaves an existing one unchanged. */
export async function createMyid(member: RollMember, path: string, env: RollEnv): Promise<void> {
  const [file, temporary] = [quoted(path), quoted(`${path}.zkops`)]
  const write = `echo ${member.id} >${temporary} && chmod 644 ${temporary} && sync && mv -- ${temporary} ${file}`
  await runOnMember(member, `[ -e ${file} ] || (${write})`, env)
}
