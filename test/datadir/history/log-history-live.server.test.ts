import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { ROOT } from '../../helpers/cli/run.ts'
import {
  runScriptedChanges,
  type ScriptedChange,
  type ScriptedHistory,
} from '../../helpers/clients/scripted-changes.ts'
import { history, type Json, sessionLife, sessionList } from '../../helpers/commands/log-history.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { RELEASES } from '../../helpers/oracles/zookeeper.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

interface Case {
  readonly version: string
  readonly how: string
  readonly members: number
  readonly properties: Readonly<Record<string, string>>
}

const standalone = (version: string): Case => ({ version, how: 'standalone', members: 0, properties: {} })

const CASES: readonly Case[] = FULL
  ? [
      // 3.6 is the oldest line with an audit log.
      ...[...new Set([...scenarioReleases(RELEASES), '3.6.4'])].map(standalone),
      ...['3.5.10', '3.9.7'].map((version) => ({ version, how: 'three members', members: 3, properties: {} })),
      {
        version: '3.8.6',
        how: 'standalone, closeSession records without paths, with digests',
        members: 0,
        properties: { 'closeSessionTxn.enabled': 'false' },
      },
      {
        version: '3.9.7',
        how: 'standalone, closeSession records without paths and digests',
        members: 0,
        properties: { 'closeSessionTxn.enabled': 'false', 'digest.enabled': 'false' },
      },
    ]
  : [standalone('3.9.7')]

const JAVA = join(ROOT, 'test/helpers/java')

describe.each(CASES.map((one) => [`${one.version}, ${one.how}`, one] as const))('%s', (_name, one) => {
  test('changes, their causes, sessions and audit entries match what the clients saw', async () => {
    const { version, members, properties } = one
    const isAudited = one.how === 'standalone' && isAtLeast(version, '3.6')
    const auditLog = join(scratchDirectory(), 'audit.log')
    const auditFlags = [
      '-Dzookeeper.audit.enable=true',
      `-Dzkops.audit=${auditLog}`,
      `-Dlogback.configurationFile=${join(JAVA, 'audit-logback.xml')}`,
      `-Dlog4j.configuration=file:${join(JAVA, 'audit-log4j.properties')}`,
    ]
    await using ensemble = await startEnsemble({
      zookeeper: version,
      members,
      properties: { tickTime: 500, initLimit: 120, syncLimit: 60, extendedTypesEnabled: 'true', ...properties },
      jvmFlags: ['-Dznode.container.checkIntervalMs=300', ...(isAudited ? auditFlags : [])],
    })
    const script = await runScriptedChanges(ensemble, version)
    for (const { logDir } of ensemble.status.servers) {
      await checkAgainst(script, logDir)
      if (isAudited) await checkAudit(script, logDir, auditLog, version)
    }
  }, 240_000)
})

async function checkAudit(script: ScriptedHistory, logDir: string, file: string, version: string): Promise<void> {
  const plain = await history('/story', [logDir], { recursive: true, audit: [file] })
  expect(plain.findings).toEqual([])

  const author = script.changes[0]!.session
  for (const event of plain.events) {
    const { user, ip, audit } = event as { user: unknown; ip: unknown; audit: Json }
    const shown = JSON.stringify(event)
    expect(audit.ambiguous, shown).toBe(false)
    if (event.session === '0x0')
      expect({ user, ip, audit }, shown).toMatchObject({ user: null, ip: null, audit: { match: 'none' } })
    else {
      // TTL creates are audited from 3.9 on (ZOOKEEPER-4725)
      const isOwn = event.type !== 'closeSession' && (event.type !== 'createTTL' || isAtLeast(version, '3.9'))
      expect({ ip, match: audit.match }, shown).toEqual({ ip: '127.0.0.1', match: isOwn ? 'operation' : 'session' })
      if (event.session === author) expect(user, shown).toContain('alice')
      else expect(user, shown).not.toContain('alice')
    }
  }
  const compressed = `${file}.gz`
  writeFileSync(compressed, gzipSync(readFileSync(file)))
  expect(await history('/story', [logDir], { recursive: true, audit: [compressed] })).toEqual(plain)
}

async function checkAgainst(script: ScriptedHistory, logDir: string): Promise<void> {
  // Only a quorum has to log the last expiry before clients see it.
  await expect.poll(async () => (await history('/story/killed', [logDir])).events, { timeout: 60_000 }).toHaveLength(2)
  const expected = script.changes.filter(({ path }) => path === '/story' || path.startsWith('/story/'))
  const { events, findings } = await history('/story', [logDir], { recursive: true })
  expect(findings).toEqual([])
  expect(inOrder(events.map(seen))).toEqual(inOrder(expected))

  // one znode alone, found by another search
  for (const path of ['/story/text', '/story/closing-1', '/story/expiring', '/story', '/story/m/child']) {
    const alone = await history(path, [logDir])
    expect(alone.events, path).toEqual(events.filter((event) => event.path === path))
    expect(alone.events.length).toBeGreaterThan(0)
  }
  const text = events.filter(({ path }) => path === '/story/text')
  expect(text.map(({ version }) => version)).toEqual([0, 1, 2, 3, 4, 4])
  expect(text.at(-1)).toMatchObject({
    before: { acl: [{ perms: 'cdrwa', scheme: 'world', id: 'anyone' }], aversion: 0 },
    after: { acl: [{ perms: 'rw', scheme: 'world', id: 'anyone' }], aversion: 1 },
  })
  expect(events.filter(({ withParent }) => withParent).map(({ path }) => path)).toEqual(['/story/m/child'])

  const list = await sessionList([logDir])
  for (const { session, timeoutMs, how } of script.sessions) {
    const life = await sessionLife(session, [logDir])
    expect(life).toMatchObject({ created: { timeoutMs }, ended: { how }, findings: [] })
    expect(list.sessions.find((listed) => listed.session === session)).toMatchObject({
      created: { zxid: (life.created as Json).zxid, timeoutMs },
      ended: { zxid: (life.ended as Json).zxid, how },
      txns: life.txns,
      errors: life.errors,
      ephemerals: (life.ephemerals as Json[]).length,
    })
    const ephemerals = events.filter(
      ({ kind, owner, change }) => kind === 'ephemeral' && owner === session && change === 'deleted',
    )
    expect(sorted((life.ephemerals as Json[]).map(({ path, removed }) => ({ path, ...(removed as Json) })))).toEqual(
      sorted(ephemerals.map(({ path, zxid, time, cause, session: by }) => ({ path, zxid, time, cause, session: by }))),
    )
  }
}

/** An event as ScriptedChanges.java tells it. */
function seen({ change, path, session, cause, before, after }: Json): ScriptedChange {
  const state = (change === 'deleted' ? before : after) as Json
  const data = state.data as { value: string } | null | undefined
  return {
    change: change as string,
    path: path as string,
    session: session as string,
    cause: cause as string | null,
    data: data === undefined ? undefined : (data?.value ?? null),
  }
}

/** A closeSession lists its paths in any order. */
function inOrder(changes: readonly ScriptedChange[]): readonly ScriptedChange[] {
  const isClose = ({ cause }: ScriptedChange) => cause === 'session-closed'
  const closes = changes.filter(isClose).sort((a, b) => (a.path < b.path ? -1 : 1))
  return changes.map((change) => (isClose(change) ? closes.shift()! : change))
}

function sorted<T>(list: readonly T[]): readonly T[] {
  return [...list].sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))
}
