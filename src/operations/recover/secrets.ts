/*
 * Keeps a recovery from publishing the secrets in a survivor's private zoo.cfg. The new members get its settings and its
 * service, and with reconfigEnabled they rewrite that file at their first start.
 */

import { onEach, type Site } from '../../change/install/site.ts'
import {
  closePaths,
  guardedKeysOf,
  leakRefusal,
  planProtection,
  serverFactsOf,
} from '../../change/secrets/protection.ts'
import { type MemberHost, memberHost } from '../../hosts/member-host.ts'
import { bytesOf } from '../../hosts/survey/next-start.ts'
import type { Refusal } from '../../support/change.ts'
import type { MemberSite } from '../install/member-site.ts'
import { enablesReconfig } from '../roll/config/refusals.ts'

interface RecoverySecrets {
  /** Empty if the new members have nothing to protect. */
  readonly keys: readonly string[]
  readonly refused: Refusal | null
}

const hostOf = ({ executor }: Site, signal: AbortSignal): MemberHost => memberHost(executor.exec, executor, signal)

/** Throws the failures of `exec`. */
export async function judgeSecrets(
  survivors: readonly MemberSite[],
  accept: readonly string[],
  signal: AbortSignal,
): Promise<RecoverySecrets> {
  const guarded = survivors
    .filter(({ survey }) => enablesReconfig(bytesOf(survey.files.config) ?? new Uint8Array()))
    .map((site) => ({ site, keys: guardedKeysOf(site.survey) }))
    .filter(({ keys }) => keys.length > 0)
  const protections = await onEach(guarded, ({ site, keys }) => {
    const change = { keys, newKeys: [], rewrite: 'now', ...serverFactsOf(site.survey) } as const
    return planProtection(hostOf(site, signal), site.executor.id, site.survey.files.config!.path, change)
  })
  return { keys: guarded[0]?.keys ?? [], refused: leakRefusal(protections, accept) }
}

/** Closes the directory of an installed zoo.cfg. The plan has judged the obstacles, on the survivors. Throws `stopped.*`. */
export async function protectInstalled(
  site: Site,
  config: string,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (keys.length === 0) return
  const host = hostOf(site, signal)
  const facts = { umask: undefined, user: undefined, writesDirectory: true }
  await closePaths(
    host,
    await planProtection(host, site.executor.id, config, { keys, newKeys: [], rewrite: 'now', ...facts }),
  )
}
