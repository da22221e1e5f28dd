import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { RollMember } from '../../../src/change/restart/view.ts'
import { SUPER_DIGEST_KEY, superDigest } from '../../../src/config/super-digest.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { listExplanations } from '../../../src/operations/meta/explain.ts'
import { type EditOptions, planEdits, undoOf } from '../../../src/operations/reconfig/enable/edits.ts'
import type { MemberSurvey } from '../../../src/operations/reconfig/enable/survey.ts'
import { ROOT } from '../../helpers/cli/run.ts'

const DIGEST = superDigest('super', 'secret')
const SWITCHES = { reconfigEnabled: 'true', standaloneEnabled: 'false' }
const READY = { ...SWITCHES, [SUPER_DIGEST_KEY]: DIGEST }
const map = (settings: Record<string, string>) => new Map(Object.entries(settings))
const list = (...hosts: string[]) =>
  membershipOf(
    hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888`),
    'file',
  )

type Overrides = Partial<MemberSurvey>

/** Plans for three default members, of which the last leads. `first` applies only to server 1. */
function plan(
  all: Overrides,
  first: Overrides = {},
  { enabled = false, ...options }: Partial<EditOptions> & { enabled?: boolean } = {},
) {
  const members = [1, 2, 3].map(
    (id): MemberSurvey => ({
      member: { id, name: `server ${id}`, state: id === 3 ? 'leading' : 'following', version: '3.9.5' } as RollMember,
      file: map({}),
      properties: map({}),
      propertiesSeen: true,
      membership: list('zk1', 'zk2', 'zk3'),
      writable: false,
      ...all,
      ...(id === 1 ? first : {}),
    }),
  )
  const login = { user: 'super', password: 'secret' }
  const result = planEdits({ members, enabled }, { login, listed: [], assumeNoSuperuser: false, ...options })
  return { ...result, edits: result.restarts.map(({ edits }) => Object.fromEntries(edits)) }
}

test.each<[string, Overrides, Record<string, string>]>([
  ['default settings', {}, READY],
  ['the same superuser in a JVM flag', { properties: map({ [SUPER_DIGEST_KEY]: DIGEST }), writable: true }, SWITCHES],
  ['a login that an ACL allows', { writable: true }, SWITCHES],
  ['skipACL', { file: map({ skipACL: 'yes' }), writable: true }, READY],
  ['files that are not in effect yet', { file: map(READY) }, {}],
  [
    'another digest algorithm',
    { file: map({ 'DigestAuthenticationProvider.digestAlg': 'SHA3-256' }) },
    { ...READY, [SUPER_DIGEST_KEY]: superDigest('super', 'secret', 'sha3-256') },
  ],
])('every member restarts with what it lacks: %s', (_, all, expected) => {
  expect(plan(all).edits).toEqual([expected, expected, expected])
})

test('a standalone server gets the limits that an ensemble requires', () => {
  const member = { id: 1, name: 'server 1', state: 'standalone', address: { host: 'zk1' } } as RollMember
  const [edits] = plan({}, { member, membership: null, file: map({ syncLimit: '2' }) }).edits
  expect(edits).toEqual({ ...READY, 'server.1': 'zk1:2888:3888', initLimit: '10' })
})

test('only members that lack something restart, and the undo names only them', () => {
  const ready = { file: map(READY), writable: true }
  expect(plan(ready, {}, { enabled: true })).toMatchObject({ edits: [], refused: null })
  const { restarts } = plan(ready, { file: map({ ...READY, standaloneEnabled: 'true' }) }, { enabled: true })
  expect(undoOf(restarts, 3, ' --ensemble prod')).toBe(
    'zkops roll config --set standaloneEnabled=true --member 1 --ensemble prod',
  )
})

test.each<[string, Overrides]>([
  ['superuser-exists', { file: map({ [SUPER_DIGEST_KEY]: 'super:other' }) }],
  ['superuser-exists', { properties: map({ [SUPER_DIGEST_KEY]: 'admin:other' }) }],
  ['superuser-unknown', { propertiesSeen: false }],
  ['not-authorised', { file: map({ 'DigestAuthenticationProvider.enabled': 'false' }) }],
  ['members-differ', { membership: list('localhost', 'zk2', 'zk3') }],
  ['wildcard-host', { membership: list('0.0.0.0', 'zk2', 'zk3'), file: map({ dynamicConfigFile: '/d' }) }],
])('one member is enough for refused.%s', (code, first) => {
  expect(plan({}, first)).toMatchObject({ edits: [], refused: { code: `refused.${code}` } })
})

test('unseen JVM flags can be accepted', () => {
  expect(plan({ propertiesSeen: false }, {}, { assumeNoSuperuser: true }).edits[0]).toEqual(READY)
})

test('a login is needed only to create a superuser', () => {
  expect(() => plan({}, {}, { login: null })).toThrow('no digest login')
  expect(() => plan({}, {}, { login: { user: 'super', password: '' } })).toThrow('empty')
  expect(plan({ file: map({ [SUPER_DIGEST_KEY]: 'super:other' }) }, {}, { login: null }).edits[0]).toEqual(SWITCHES)
})

test('a wildcard host is replaced with the host that the others use', () => {
  const corrected = { ...READY, 'server.1': 'zk1:2888:3888', quorumListenOnAllIPs: 'true' }
  expect(plan({}, { membership: list('0.0.0.0', 'zk2', 'zk3') }).edits).toEqual([corrected, READY, READY])
})

test('explain knows every refusal of reconfig', { tags: ['slow'] }, async () => {
  const directory = join(ROOT, 'src/operations/reconfig')
  const codes = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => [
      ...readFileSync(join(directory, file), 'utf8').matchAll(/(?:'refused\.|refus(?:e|al)\(\s*')([a-z-]+)'/g),
    ])
    .map((match) => `refused.${match[1]}`)
  expect(codes.length).toBeGreaterThan(40)
  const known = new Set((await listExplanations()).map(({ code }) => code))
  expect(codes.filter((code) => !known.has(code))).toEqual([])
})
