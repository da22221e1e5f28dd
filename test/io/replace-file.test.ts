import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { putFile } from '../../src/io/replace-file.ts'
import { setAttributes } from '../../src/support/owner/fs.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-put-'))
afterAll(() => rmSync(folder, { recursive: true }))

test('does not follow a link planted at the temporary path', async () => {
  const secret = join(folder, 'secret')
  writeFileSync(secret, 'untouched', { mode: 0o600 })
  symlinkSync(secret, join(folder, '.myid.zkops-new'))
  await putFile(join(folder, 'myid'), Buffer.from('1'), { mode: 0o644 })
  expect(readFileSync(secret, 'utf8')).toBe('untouched')
  expect(statSync(secret).mode & 0o777).toBe(0o600)
  expect(readFileSync(join(folder, 'myid'), 'utf8')).toBe('1')
  expect(readdirSync(folder).sort()).toEqual(['myid', 'secret'])
})

test('does not change the owner or mode of a link target', async () => {
  const secret = join(folder, 'shadow')
  writeFileSync(secret, 'untouched', { mode: 0o600 })
  symlinkSync(secret, join(folder, 'new-1-currentEpoch'))
  await expect(setAttributes(join(folder, 'new-1-currentEpoch'), { mode: 0o644, uid: 1, gid: 1 })).rejects.toThrow(
    'ELOOP',
  )
  expect(statSync(secret)).toMatchObject({ uid: process.getuid!(), mode: 0o100600 })
})
