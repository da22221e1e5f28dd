/* Root changes files in the directories of other users. The races are tested in test/canary/. */
import * as fs from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { asOwner } from '../../src/support/owner/as-owner.ts'
import { controlOf, realPathForWrite } from '../../src/support/owner/control.ts'
import * as owner from '../../src/support/owner/fs.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { CAN_SWITCH_USER } from '../helpers/runner/switch-user.ts'

const [SERVER, OTHER] = [4242, 4343]
const REFUSED = expect.objectContaining({ code: 'refused.link' })

/** Builds entries such as `data/ 4242`, `data/myid 0` or `data/log>canary 4242`, and returns a function for their paths. */
function tree(...entries: string[]): (name: string) => string {
  const root = scratchDirectory()
  const at = (name: string): string => join(root, name)
  for (const entry of ['canary/ 0', 'canary/file 0', `data/ ${SERVER}`, ...entries]) {
    const [name, uid] = entry.split(' ')
    const [path, target] = name!.split('>').map(at)
    if (target !== undefined) fs.symlinkSync(target, path!)
    else if (name!.endsWith('/')) fs.mkdirSync(path!, 0o700)
    else fs.writeFileSync(path!, 'content', { mode: 0o600 })
    fs.lchownSync(path!, Number(uid), Number(uid))
  }
  return at
}
const uidOf = (path: string): number => fs.lstatSync(path).uid
const credentials = () => [process.geteuid!(), process.getegid!(), process.getgroups!()]

describe.skipIf(process.getuid?.() !== 0)('root in the directory of another user', () => {
  test.each([
    ['canary/file', [], undefined],
    ['data/missing/file', [], SERVER],
    ['conf/file', ['conf>canary 0'], undefined],
    ['conf/file', ['conf>data 0'], SERVER],
    ['conf/file', [`conf>canary ${OTHER}`], OTHER],
    ['data/inner/file', [`data/inner/ ${OTHER}`], SERVER],
    ['loop/file', ['loop>loop 0'], undefined],
  ])('%s with %j is controlled by %s', (path, entries, uid) => {
    expect(controlOf(tree(...entries)(path)).users[0]?.uid).toBe(uid)
  })

  test.each([
    ['a directory of root', [`data/link>canary ${SERVER}`]],
    ['a missing path of root', [`data/link>canary/new/deeper ${SERVER}`]],
    ['a third user', [`other/ ${OTHER}`, `data/link>other ${SERVER}`]],
    ['a link of root', ['conf>canary 0', `data/link>conf ${SERVER}`]],
  ])('refuses a link to %s', async (_, entries) => {
    const at = tree(...entries)
    expect(() => realPathForWrite(at('data/link'))).toThrow(REFUSED)
    await expect(owner.createFile(at('data/link/new'), 0o644)).rejects.toThrow(REFUSED)
    await expect(owner.makeDirectories(at('data/link/new'))).rejects.toThrow()
    await expect(owner.removeTree(at('data/link/file'))).rejects.toThrow(REFUSED)
    await expect(owner.rename(at('data/link/file'), at('data/file'))).rejects.toThrow(REFUSED)
    await owner.removeTree(at('data/link'))
    expect([fs.readdirSync(at('canary')), fs.readdirSync(at('data'))]).toEqual([['file'], []])
  })

  test('follows the links of root, and those of a user to its own files', async () => {
    const at = tree(`disk/ ${SERVER}`, `data/log>disk ${SERVER}`, 'current>data 0')
    await owner.makeDirectories(at('current/log/a/b'))
    await (await owner.createFile(at('current/log/a/b/file'), 0o600)).close()
    expect(['disk/a', 'disk/a/b', 'disk/a/b/file'].map(at).map(uidOf)).toEqual([SERVER, SERVER, SERVER])
  })

  test('follows a link to a directory that its user can write, unless that is sticky', { tags: ['slow'] }, () => {
    const at = tree(
      'share/ 0',
      `data/link>share ${SERVER}`,
      `data/both>share/next ${SERVER}`,
      `share/next>canary ${SERVER}`,
    )
    fs.chmodSync(at(''), 0o755)
    fs.chmodSync(at('share'), 0o777)
    expect(realPathForWrite(at('data/link/new'))).toBe(at('share/new'))
    expect(() => realPathForWrite(at('data/both'))).toThrow(REFUSED)
    fs.chmodSync(at('share'), 0o1777)
    expect(() => realPathForWrite(at('data/link/new'))).toThrow(REFUSED)
  })

  test("follows a link of root in a user's directory, unless it has just been renamed", async () => {
    const at = tree('data/link>canary 0')
    const age = (ms) => vi.spyOn(Date, 'now').mockReturnValue(fs.lstatSync(at('data/link')).ctimeMs + ms)
    using clock = age(1)
    expect(() => realPathForWrite(at('data/link'))).toThrow(REFUSED)
    clock.mockRestore()
    using _later = age(1000)
    await (await owner.createFile(at('data/link/new'), 0o644)).close()
    expect(fs.readdirSync(at('canary'))).toEqual(['file', 'new'])
  })

  test.runIf(CAN_SWITCH_USER)('is the owner for one call, even if that fails', async () => {
    const at = tree()
    const before = credentials()
    expect(await asOwner([at('data/file')], credentials)).toEqual([SERVER, SERVER, [SERVER]])
    await expect(owner.unlink(at('data/file'))).rejects.toThrow(`unlink '${at('data/file')}'`)
    expect(credentials()).toEqual(before)
  })

  test('stays in the directory if it is replaced by a link during the call', async () => {
    const at = tree('data/version-2/ 0', 'data/version-2/file 0')
    await asOwner([at('data/version-2/file')], (path) => {
      fs.renameSync(at('data/version-2'), at('data/moved'))
      fs.symlinkSync(at('canary'), at('data/version-2'))
      fs.unlinkSync(path)
    })
    expect([fs.readdirSync(at('canary')), fs.readdirSync(at('data/moved'))]).toEqual([['file'], []])
  })

  test('does not disturb the reads of root that are in progress', async () => {
    const at = tree()
    const reads = Array.from({ length: 200 }, () => fs.promises.readFile(at('canary/file'), 'utf8'))
    const writes = ['a', 'b', 'c'].map((name) => owner.mkdir(at(`data/${name}`)))
    await Promise.all(writes)
    expect(new Set(await Promise.all(reads))).toEqual(new Set(['content']))
  })

  test('moves, copies and removes what root has left there', async () => {
    const at = tree('data/old/ 0', 'data/old/file 0', 'data/old/link>canary 0')
    await owner.link(at('data/old/file'), at('data/linked'))
    await owner.copyFile(at('data/old/file'), at('data/copied'))
    await owner.rename(at('data/old/file'), at('data/moved'))
    await expect(owner.copyFile(at('data/old/link'), at('data/leak'))).rejects.toThrow('ELOOP')
    await owner.removeTree(at('data/old'))
    expect(fs.readdirSync(at('data'))).toEqual(['copied', 'linked', 'moved'])
    expect(fs.statSync(at('data/copied'))).toMatchObject({ uid: 0, mode: 0o100600, size: 7 })
    expect(fs.readdirSync(at('canary'))).toEqual(['file'])
  })

  test('gives away neither a file with another name nor a directory with content', async () => {
    const at = tree('data/left 0', 'data/full/ 0', 'data/full/file 0')
    fs.linkSync(at('canary/file'), at('data/hard'))
    await owner.setAttributes(at('data/left'), { uid: SERVER })
    for (const name of ['data/hard', 'data/full']) {
      await expect(owner.setAttributes(at(name), { uid: SERVER })).rejects.toThrow(REFUSED)
    }
    expect(['data/left', 'data/hard', 'data/full'].map(at).map(uidOf)).toEqual([SERVER, 0, 0])
  })
})
