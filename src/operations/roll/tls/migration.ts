/*
 * Drafts the files of `roll tls`. A stage is a combination of sslQuorum and portUnification. A phase brings every
 * member that has not reached one stage to it, and a migration is the list of the phases that remain.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'
import type { MemberDraft } from '../drafts/draft.ts'
import { savedFilesDirectory } from '../drafts/kept-files.ts'
import { configOf, readConfig } from '../drafts/member-config.ts'
import type { RollEnv } from '../work.ts'
import { type PasswordOptions, type Passwords, passwordSettings, planPasswords } from './passwords.ts'
import { probePorts, SILENCE_MS } from './probes.ts'
import { acceptsTls, currentStage, isBefore, SETTINGS, type Stage, stagesFrom, targetStage } from './stages.ts'

export interface TlsOptions extends PasswordOptions {
  /** Disable TLS. */
  readonly off: boolean
  /** Paths on the members, in which {id} and {host} are substituted. Undefined keeps the paths in their files. */
  readonly keyStore: string | undefined
  readonly trustStore: string | undefined
}

export interface Phase {
  readonly to: Stage
  /** The directory with the phase's saved files. */
  readonly directory: string
  readonly drafts: readonly MemberDraft[]
}

export interface Migration {
  /** Each member's present zoo.cfg. */
  readonly configsById: ReadonlyMap<number, Uint8Array>
  readonly startStages: ReadonlyMap<number, Stage>
  /** Those of the members that get a new zoo.cfg. */
  readonly passwords: Passwords
  readonly phases: readonly Phase[]
}

/** Finds each member's stage from its file and its election port, and drafts the phases that remain. */
export async function draftMigration(options: TlsOptions, env: RollEnv): Promise<Migration> {
  const { members, observer } = env
  const configsById = new Map(
    await Promise.all(members.map(async (member) => [member.id, await readConfig(member, env)] as const)),
  )
  const ports = await probePorts(observer.first, env, SILENCE_MS, (id) => acceptsTls(configsById.get(id)!))
  const startStages = new Map(
    ports.map((port) => [port.member.id, currentStage(port, configsById.get(port.member.id)!, options.off)]),
  )
  const stages = stagesFrom([...startStages.values()], options.off)
  const dueMembers = members.filter(({ id }) => startStages.get(id) !== targetStage(options))
  const passwords = await planPasswords(options, configsById, { ...env, members: dueMembers })
  const start = { configsById, startStages, passwords }
  return { ...start, phases: await draftPhases(stages, start, options, env) }
}

/** Drafts the files of each stage. A member's draft starts from the result of its previous one. */
async function draftPhases(
  stages: readonly Stage[],
  { configsById, startStages, passwords }: Omit<Migration, 'phases'>,
  options: TlsOptions,
  env: RollEnv,
): Promise<readonly Phase[]> {
  const latestContents = new Map(configsById)
  const paths = new Map<RollMember, string>()
  for (const member of env.members) paths.set(member, (await configOf(member, env)).file)
  return stages.map((to) => {
    const dueMembers = env.members.filter(({ id }) => isBefore(startStages.get(id)!, to, options.off))
    const drafts = dueMembers.map((member): MemberDraft => {
      const before = latestContents.get(member.id)!
      const changes = new Map([
        ...storeSettings(member, options),
        ...passwordSettings(passwords.get(member.id)!),
        ...Object.entries(SETTINGS[to]),
      ])
      const after = rewriteProperties(parseProperties(before), changes)
      latestContents.set(member.id, after)
      return { id: member.id, file: paths.get(member)!, before, after }
    })
    return { to, drafts, directory: savedFilesDirectory(drafts) }
  })
}

function storeSettings({ id, address }: RollMember, { keyStore, trustStore }: TlsOptions): [string, string][] {
  const expandPath = (file: string): string => file.replaceAll('{id}', String(id)).replaceAll('{host}', address.host)
  return Object.entries({ keyStore, trustStore }).flatMap(([store, file]) =>
    file === undefined ? [] : [[`ssl.quorum.${store}.location`, expandPath(file)]],
  )
}
