import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { locksOut } from '../../../src/change/znodes/access.ts'
import { AccessChanges, NewAccess } from '../../../src/change/znodes/access-notes.ts'
import { aclSummary } from '../../../src/change/znodes/acl.ts'
import { type AclEdit, editAcl, revertEdit } from '../../../src/change/znodes/acl-edit.ts'
import { aclAfterCopy, defaultAcl } from '../../../src/change/znodes/default-acl.ts'
import type { Acl } from '../../../src/change/znodes/model.ts'
import { parseAcl, subjectOrderNotes } from '../../../src/change/znodes/parse-acl.ts'
import { aclRequest } from '../../../src/operations/znode/change/acl-input.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

/** The digests of app:pw and app:new. */
const OLD = 'digest:app:ZUmrOH+NqIBTBJgKHGgQPRrLd34='
const NEW = 'digest:app:F6NZvpKMHZsgQ+kj6xE/hKLA8/8='

const edited = (acl: string, flags: Parameters<typeof aclRequest>[1]) =>
  editAcl(parseAcl(acl), aclRequest(undefined, flags) as AclEdit)

test.each([
  ['sasl:a:r', { add: ['sasl:a:w', 'sasl:b:r'] }, 'sasl:a:rw,sasl:b:r'],
  ['sasl:a:r,sasl:a:w', { add: ['sasl:a:w'] }, 'sasl:a:r,sasl:a:w'],
  ['sasl:a:r,sasl:a:w', { add: ['sasl:b'], like: 'sasl:a' }, 'sasl:a:r,sasl:a:w,sasl:b:rw'],
  ['sasl:c:r', { replace: 'sasl:a', with: 'sasl:b:rw' }, 'sasl:c:r'],
  ['sasl:a:r,sasl:b:w', { replace: 'sasl:a', with: 'sasl:b' }, 'sasl:b:rw'],
  ['x509:CN=a,O=b:ra', { replace: 'x509:CN=a,O=b', with: 'x509:CN=c,O=b' }, 'x509:CN=c,O=b:ra'],
  ['world:anyone:cdrwa,sasl:a:', { remove: ['world:anyone:cdwa'] }, 'world:anyone:r,sasl:a:'],
  [`${OLD}:r,${NEW}:w,ip:::1:r`, { remove: ['ip:::1,digest:app'] }, ''],
  [`${OLD}:r`, { remove: ['digest:ap'] }, 'digest:app:(hash):r'],
])('edits %s with %j', (acl, flags, result) => expect(aclSummary(edited(acl, flags))).toBe(result))

test('a password file completes the new digest, or else selects the one to remove', () => {
  const file = join(scratchDirectory(), 'pw')
  writeFileSync(file, 'new\r\n')
  const flags = { 'digest-password-file': file }
  expect(aclRequest('digest:app:r', flags)).toEqual({ acl: parseAcl(`${NEW}:r`) })
  expect(edited(`${OLD}:r,${NEW}:r`, { ...flags, remove: ['digest:app'] })).toEqual(parseAcl(`${OLD}:r`))
  expect(edited(`${OLD}:r`, { ...flags, remove: ['digest:app'], add: ['digest:app:w'] })).toEqual(parseAcl(`${NEW}:w`))
  writeFileSync(file, '')
  expect(() => aclRequest('digest:app:r', flags)).toThrow('the first line is empty')
})

test.each([
  [{}, 'missing ACL'],
  [{ add: ['sasl:a'] }, 'invalid --add'],
  [{ add: ['digest:app:r'] }, 'HASH'],
  [{ add: ['auth::r'] }, 'name the identity'],
  [{ remove: ['sasl:'] }, 'expected scheme:id'],
  [{ remove: ['sasl:a:'] }, 'perms are empty'],
  [{ replace: 'sasl:a', with: 'sasl:b:rx' }, 'expected scheme:id'],
  [{ replace: 'sasl:a:r', with: 'sasl:b' }, 'invalid --replace'],
  [{ add: ['digest:a:r', 'digest:b:r'], 'digest-password-file': 'pw' }, 'needs one digest:USER'],
  [{ add: ['sasl:a:r'], 'digest-algorithm': 'none' }, 'invalid --digest-algorithm'],
])('rejects %j', (flags, message) => expect(() => aclRequest(undefined, flags)).toThrow(message))

test.each([
  ['sasl:b:rw,sasl:c:r', 'sasl:c:r,sasl:a:rw'],
  ['sasl:a:rw,sasl:c:r', 'sasl:a:rw,sasl:c:r'],
  ['sasl:b:r', undefined],
  ['sasl:c:r', undefined],
])('reverts a replacement in %s', (current, result) => {
  expect(revertEdit(parseAcl(current), parseAcl('sasl:a:rw'), parseAcl('sasl:b:rw'))).toEqual(
    result && parseAcl(result),
  )
})

test.each([
  ['sasl:me:ra', false],
  ['sasl:me:rw,sasl:b:ra', true],
  ['sasl:b:rwa', true],
])('judges whether %s locks out the caller', (after, result) => {
  const grants = (acl: readonly Acl[], perms: number) =>
    ((acl.find(({ id }) => id === 'me')?.perms ?? 0) & perms) === perms
  expect(locksOut({ grants }, parseAcl('sasl:me:rwa,sasl:b:ra'), parseAcl(after))).toBe(result)
})

test('says who gains and loses access, without hashes', () => {
  const changes = new AccessChanges()
  for (const path of ['/a', '/b']) changes.add(path, parseAcl(`${OLD}:r,sasl:a:rw`), parseAcl(`${NEW}:r,sasl:a:r`))
  expect(changes.notes()).toEqual([
    'digest:app (added password) gains r on 2 znodes (first: /a).',
    'digest:app (removed password) loses r on 2 znodes (first: /a).',
    'sasl:a loses w on 2 znodes (first: /a).',
  ])
})

test('says who can access new znodes, and first who has less access to the existing ancestor', () => {
  const access = new NewAccess()
  const ancestor = { path: '/billing', acl: parseAcl(`${OLD}:rw,world:anyone:r`) }
  access.add('/billing/a', parseAcl(`${NEW}:rw,sasl:reports:r`), ancestor)
  for (const path of ['/billing/a/b', '/billing/c']) access.add(path, parseAcl('world:anyone:cdrwa'), ancestor)
  access.add('/hidden/d', parseAcl('sasl:app:a'), { path: '/hidden' })
  expect(access.notes()).toEqual([
    'world:anyone gets cdrwa on 2 new znodes (first: /billing/a/b), which is more than it has on /billing.',
    'digest:app gets rw on the new znode /billing/a.',
    'sasl:reports gets r on the new znode /billing/a.',
    'sasl:app gets a on the new znode /hidden/d.',
  ])
})

test.each([
  'O = Example, OU = billing, CN = billing',
  'CN=reports, OU=reports, O=Example',
  'subject=CN=app',
  '/O=Example/CN=app',
  'cn=app',
  'CN=app,O="Example, Inc."',
  'CN=app,O=M\\C3\\BCller',
  'emailAddress=ops@example.org,CN=app',
  'serialNumber=7,CN=app',
])('does not grant the x509 identity %j, but removes and replaces it', (name) => {
  const identity = `x509:${name}`
  const refused = /^invalid ACL entry 1: no client can present/
  expect(() => parseAcl(`${identity}:r`)).toThrow(refused)
  expect(() => aclRequest(`${identity}:r`, {})).toThrow(refused)
  expect(() => aclRequest(undefined, { add: [`${identity}:r`] })).toThrow(refused)
  expect(() => aclRequest(undefined, { replace: 'world:anyone', with: identity })).toThrow(refused)
  const stored = [{ perms: 1, scheme: 'x509', id: name }]
  const edited = (flags: object) => aclSummary(editAcl(stored, aclRequest(undefined, flags) as AclEdit))
  expect(edited({ remove: [identity] })).toBe('')
  expect(edited({ replace: identity, with: 'x509:CN=app,O=Example\\, Inc.' })).toBe('x509:CN=app,O=Example\\, Inc.:r')
})

test('notes an x509 identity that ends with its CN', () => {
  expect(subjectOrderNotes(parseAcl('x509:CN=a,O=b:r,x509:CN=a:r,x509:custom:r'))).toEqual([])
  expect(subjectOrderNotes(parseAcl('x509:O=b,CN=a:r'))).toEqual([expect.stringContaining('-nameopt RFC2253')])
})

test('a default ACL is that of a protected ancestor, and a copy widens none', () => {
  const only = (id: string, perms = 31) => [{ scheme: 'digest', id, perms }]
  const open = [{ scheme: 'world', id: 'anyone', perms: 31 }]
  const readable = [{ scheme: 'world', id: 'anyone', perms: 1 }]
  const ancestors = [readable, only('app:hash'), only('app:x'), undefined]
  expect(ancestors.map((acl) => defaultAcl({ path: '/a', acl }))).toEqual([
    open,
    only('app:hash'),
    undefined,
    undefined,
  ])
  expect(aclAfterCopy(open, only('app:hash'))).toEqual(only('app:hash'))
  expect(aclAfterCopy(only('app:hash'), open)).toEqual(only('app:hash'))
  expect(aclAfterCopy(only('app:staging'), only('app:prod'))).toEqual(only('app:prod'))
  expect(aclAfterCopy(only('app:hash'), readable)).toBeUndefined()
})
