/* Runs templates/exec/owner.sh as root, on directories of users that need no account. */

import { spawn, spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ownerLibrary } from '../../src/hosts/run-script.ts'
import { packagedScript } from '../../src/net/remote/script.ts'
import { whyUnwritable } from '../../src/operations/roll/members/host-access.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { IS_ROOT } from '../helpers/mocks/stopped-member.ts'
import { createPathDirectory, shouldTestWith } from '../helpers/programs/required.ts'

const TOOLS = [
  ...'sh env id stat readlink tr cat cut dirname basename sleep test true'.split(' '),
  ...'cp mv rm mkdir mktemp chmod chown sync'.split(' '),
]
const LAYOUT = `mkdir canary etc zk; echo secret >canary/file; echo old >zk/zoo.cfg; chown 4001:4001 zk
  chown 0:4002 zk/zoo.cfg; chmod 640 zk/zoo.cfg; link() { ln -s "$PWD/$1" "$2"; chown -h 4001:4001 "$2"; }`
const LIST_CANARY = 'stat -c "%n %u:%g %a %s" canary canary/* canary/.??* 2>/dev/null; cat canary/file'

function host(tools: 'usual' | 'no setpriv' | 'BusyBox' = 'usual', setup = '') {
  const directory = realpathSync(scratchDirectory())
  chmodSync(directory, 0o755)
  const bin = join(directory, 'bin')
  if (tools === 'no setpriv') createPathDirectory(bin, [...TOOLS, 'chroot'])
  if (tools === 'BusyBox') {
    mkdirSync(bin)
    for (const tool of [...TOOLS, 'setpriv', 'chroot', 'nsenter']) symlinkSync('/bin/busybox', join(bin, tool))
  }
  const sh = (script) => spawnSync('sh', ['-c', script], { cwd: directory, encoding: 'utf8' }).stdout.trim()
  const run = (script) => {
    const env = { PATH: tools === 'usual' ? process.env.PATH : bin, T: directory, SECRET: 'x' }
    return spawnSync('sh', ['-c', `${ownerLibrary()}\n${script}`], { env, encoding: 'utf8' })
  }
  sh(`${LAYOUT}\n${setup}`)
  return { directory, sh, run, canary: sh(LIST_CANARY) }
}

describe.runIf(IS_ROOT && shouldTestWith('busybox'))('root', () => {
  test.each(['usual', 'no setpriv', 'BusyBox'])(
    'keeps the owner of a file, and creates directories (%s)',
    { tags: ['slow'] },
    (tools) => {
      const { sh, run } = host(tools)
      const script = 'echo new | write_file $T/zk/zoo.cfg "" "" 4 && set_directory $T/zk/a/b 4003:4003 750'
      expect(run(script)).toMatchObject({ status: 0, stderr: '' })
      expect(sh('stat -c "%u:%g %a" zk/zoo.cfg zk/a/b; cat zk/zoo.cfg; ls -A zk')).toBe(
        '0:4002 640\n4003:4003 750\nnew\na\nzoo.cfg',
      )
      expect(run('as_account "4001 4002" sh -c \'id -u; id -g; echo "$SECRET"\'').stdout).toBe('4001\n4002\n\n')
    },
  )

  test.each([
    ['link canary/file zk/x', 'echo new | write_file $T/zk/x'],
    ['link canary/new zk/x', 'echo new | write_file $T/zk/x 4001:4001 644'],
    ['link canary zk/x', 'echo new | write_file $T/zk/x/file'],
    ['link canary zk/x', 'echo new | write_file $T/zk/x/a/file'],
    ['link canary zk/x', 'set_directory $T/zk/x 4001:4001 700'],
    ['link canary zk/x', 'set_directory $T/zk/x/a 4001:4001 700'],
    ['link canary zk/x', 'remove_file $T/zk/x/file'],
    ['link canary zk/x', 'within $T/zk/x rm file'],
    ['link canary zk/x; ln -s ../zk/x etc/own', 'echo new | write_file $T/etc/own/file'],
  ])("does not follow another user's link: %s; %s", (setup, script) => {
    const { sh, run, canary } = host('usual', setup)
    expect(run(script).status).not.toBe(0)
    expect(sh(LIST_CANARY)).toBe(canary)
  })

  test.each(['chown 4001 etc', 'chgrp 4001 etc; chmod 775 etc'])(
    'ignores a link with a temporary name (%s)',
    (setup) => {
      const { sh, run, canary } = host('usual', `${setup}; link canary etc/.zkops-new`)
      expect(run('set_directory $T/etc/undo 4001:4001 700').status).toBe(0)
      expect([sh(LIST_CANARY), sh('stat -c "%F %u %a" etc/undo')]).toEqual([canary, 'directory 4001 700'])
    },
  )

  test('follows its own link, and that of a user to a place which this user can write', () => {
    const { sh, run } = host('usual', 'ln -s "$PWD/etc/myid" zk/myid; link zk/zoo.cfg zk/other.cfg')
    expect(run('echo 1 | write_file $T/zk/myid 4001:4001 640 && echo 2 | write_file $T/zk/other.cfg').status).toBe(0)
    expect(sh('cat etc/myid zk/zoo.cfg; stat -c %F zk/myid zk/other.cfg')).toBe('1\n2\nsymbolic link\nsymbolic link')
  })

  test("gives the server's user what it has left in version-2 and in undo bundles, but no file with a second name", () => {
    const bundle = 'zk/zkops-undo/20260101T000000Z-restore'
    const setup = `mkdir -p zk/version-2 ${bundle}/old-2-version-2; : >${bundle}/placed; ln canary/file ${bundle}/linked`
    const { sh, run, canary } = host('usual', `${setup}; link canary ${bundle}/link`)
    const script = `${packagedScript('data')}data=$T/zk logs=$T/zk server="4001 4001"; open_directories $data`
    expect(run(script)).toMatchObject({ status: 0, stderr: '' })
    expect([sh('find zk/[vz][ek]* -user 0'), sh(LIST_CANARY)]).toEqual([`${bundle}/linked`, canary])
  })

  test('keeps the old file if the new one is incomplete', () => {
    const { sh, run } = host()
    expect(run('echo new | write_file $T/zk/zoo.cfg "" "" 9').stderr).toContain('incomplete')
    expect(sh('cat zk/zoo.cfg; ls -A zk')).toBe('old\nzoo.cfg')
  })

  test('names the link that keeps it from writing, with a command that ends the refusal', () => {
    const { directory, sh, run } = host('usual', 'link etc/java.env zk/java.env')
    const why = whyUnwritable(run('may_write $T/zk/java.env').stdout.trim(), null)
    expect(why).toContain(`${directory}/zk/java.env belongs to uid 4001`)
    sh(/sudo (.*)/.exec(why)![1])
    expect(run('may_write $T/zk/java.env').status).toBe(0)
  })

  test('does not act as root if a link is swapped for a directory of root while it is examined', () => {
    const { sh, run, canary } = host('usual', 'mkdir zk/y; link canary zk/x')
    // The mock of stat swaps the two entries around every call that reads the owner and the mode.
    const swap = 'mv $T/zk/x $T/zk/z; mv $T/zk/y $T/zk/x; mv $T/zk/z $T/zk/y'
    const stat = `stat() { case $2 in *%A) ${swap}; command stat "$@"; ${swap} ;; *) command stat "$@" ;; esac; }`
    expect(run(`${stat}; echo new | write_file $T/zk/x/file`).status).not.toBe(0)
    expect(sh(LIST_CANARY)).toBe(canary)
  })

  test('is not misled by a directory and a link that keep changing places', { tags: ['slow'] }, () => {
    const { directory, sh, run, canary } = host('usual', 'mkdir zk/x; link canary zk/y')
    const swap =
      'const fs = require("fs"); for (;;) try { for (const [a, b] of ["xz", "yx", "zy"]) fs.renameSync(a, b) } catch {}'
    const swapper = spawn(process.execPath, ['-e', swap], { cwd: join(directory, 'zk') })
    onTestFinished(() => void swapper.kill())
    const attempt = 'echo new | write_file $T/zk/x/file && echo written; set_directory $T/zk/x/a 4001:4001 700'
    expect(run(`for i in $(seq 60); do ${attempt}; done`).stdout).toContain('written')
    expect(sh(LIST_CANARY)).toBe(canary)
  })
})
