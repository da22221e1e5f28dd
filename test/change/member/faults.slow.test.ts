/* A repair through `exec` is interrupted at each step. The same command must then finish it, and an undo must reverse it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { quoted } from '../../../src/support/shell-words.ts'
import { BIN } from '../../helpers/cli/run.ts'
import { entry } from '../../helpers/damage/catalogue-entry.ts'
import { removeSnapshots } from '../../helpers/damage/catalogue-snapshots.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { IS_ROOT, stoppedMember } from '../../helpers/mocks/stopped-member.ts'
import { faultSteps } from '../../helpers/runner/sample.ts'

/** The repair cuts one log, and quarantines a later log. */
const DAMAGED_LOG = entry('T', 'a damaged record', (directory) => {
  directory.snapshot().remove()
  directory.snapshot().remove()
  const log = directory.log(1)
  log.zero(log.record(-2).at + 20, log.record(-2).at + 40)
})
const NO_SNAPSHOT = entry('S', 'no snapshot', removeSnapshots)
const UNDO = ['data', 'undo', '--execute']
const TIMEOUT_MS = 900_000

/**
 * Repairs and undoes once without a fault. Every tool that writes counts its calls, and runs the hook `tool-N`. For a
 * command of the server's user, setpriv does so, because the hooks need root. Its trial with `true` does not count.
 */
async function rehearsed(member, ...remedy) {
  for (const tool of ['mv', 'rm', 'ln', 'chmod', 'sync', 'setpriv']) {
    const count = `echo >>${member.root}/tools; hook=${member.root}/tool-$(wc -l <${member.root}/tools)`
    const script = `#!/bin/sh\nPATH=\${PATH#*:}; case $* in *" true") exec ${tool} "$@" ;; esac\n${count}; [ ! -f $hook ] || . $hook; exec ${tool} "$@"`
    writeFileSync(join(member.root, 'shims', tool), script, { mode: 0o755 })
  }
  const original = member.files()
  const args = [...(await member.repairArguments(...remedy)), '--no-start']
  const { exitCode, stdout, stderr } = await member.remote(args)
  expect(exitCode, stdout + stderr).toBe(0)
  const repaired = member.files()
  const counts = { before: member.traffic().calls, tool: Number(member.sh('wc -l <tools')) }
  expect((await member.local(UNDO)).exitCode).toBe(0)
  return { args, original, repaired, counts }
}

const FILL = 'for one in "$(dirname $hook)"/zk/*; do cat /dev/zero >"$one/filler" 2>/dev/null; done'
const FAULTS = [
  ['zkops is killed', 'before', 'kill -9 $PPID'],
  ['exec fails', 'before', 'exit 255'],
  ['the input of exec is cut', 'before', 'head -c 300 | sh -c "$1"; exit'],
  ['the script is killed', 'tool', 'kill -9 0'],
  ['the volumes fill up', 'tool', FILL],
]

/** Only the seed sends a file on standard input. */
const REPAIRS = [
  ['a truncation', DAMAGED_LOG, ['--remedy', 'log.truncate'], FAULTS.slice(FULL ? 0 : -2)],
  ['a seed', NO_SNAPSHOT, [], FAULTS.filter(([name]) => /input|fill/.test(name))],
]

describe.runIf(IS_ROOT).each(REPAIRS.slice(0, FULL ? 2 : 1))('%s', (_, damage, remedy, faults) => {
  test.each(faults)(
    'loses nothing if %s',
    async (_, hook, fault) => {
      using member = stoppedMember(damage, { hasMounts: true })
      const { args, original, repaired, counts } = await rehearsed(member, ...remedy)
      for (const step of faultSteps(counts[hook], 1)) {
        writeFileSync(join(member.root, `${hook}-${step}`), fault)
        member.sh(': >tools')
        const first = await member.remote(args)
        member.sh(
          `while pgrep -f '^sh ${member.root}/exec' >/dev/null; do sleep 0.1; done; rm -f ${hook}-${step} zk/*/filler`,
        )
        const title = `step ${step}\n${first.stdout}${first.stderr}`
        expect(first.exitCode, title).not.toBe(70)
        const files = member.files().filter((line) => first.signal === null || !line.includes('.zkops-'))
        if (first.exitCode === 0) expect(files, title).toEqual(repaired)
        expect(
          files.filter((line) => !original.includes(line) && !repaired.includes(line)),
          title,
        ).toEqual([])
        const second = await member.remote(args)
        expect(second.exitCode, `${title}${second.stdout}${second.stderr}`).toBe(0)
        expect(member.files(), title).toEqual(repaired)
        expect((await member.local(UNDO)).exitCode, title).toBe(0)
        expect(member.files(), title).toEqual(original)
      }
    },
    TIMEOUT_MS,
  )
})

test.runIf(FULL)(
  'an interrupted undo is finished by the same command',
  async () => {
    using member = stoppedMember(DAMAGED_LOG, { hasMounts: IS_ROOT })
    const { args, original } = await rehearsed(member, '--remedy', 'log.truncate')
    const undo = async (step) => {
      await member.local(args.slice(0, -1))
      member.sh(`: >tools; echo 'kill -9 0' >tool-${step}`)
      await member.remote([...UNDO, '--no-start'])
      member.sh(`rm tool-${step}`)
    }
    await undo(0)
    for (const step of faultSteps(Number(member.sh('wc -l <tools')), 1)) {
      await undo(step)
      const { exitCode, stdout, stderr } = await member.remote([...UNDO, '--no-start'])
      expect(exitCode, `step ${step}\n${stdout}${stderr}`).toBe(0)
      expect(member.files()).toEqual(original)
    }
  },
  TIMEOUT_MS,
)

test(
  'a file that is written after the plan is not replaced, and a second operator is refused',
  async () => {
    using member = stoppedMember(DAMAGED_LOG)
    const { args, original, counts } = await rehearsed(member, '--remedy', 'log.truncate')
    const commit = counts.before - 2
    member.before(commit, 'touch zk/it*/version-2/log.1')
    expect(await member.remote(args)).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('has written to') })
    expect(member.files()).toEqual(original)
    const second = [process.execPath, BIN, ...args, '--member', '3'].map((word) => quoted(word)).join(' ')
    member.before(commit, `XDG_STATE_HOME=$PWD/other ${second} >second </dev/null; echo "exit $?" >>second`)
    expect((await member.remote(args)).exitCode).toBe(0)
    expect(member.sh('cat second')).toMatch(/is being changed by .*refused\.busy.*exit 5/s)
  },
  TIMEOUT_MS,
)

test('a purge deletes the same files as the local one, also on a full volume', async () => {
  const intact = entry('E0', 'intact', () => {})
  using local = stoppedMember(intact, { hasMounts: IS_ROOT })
  using member = stoppedMember(intact, { hasMounts: IS_ROOT })
  const [before, args] = [member.files(), ['data', 'purge', '--keep', '1', '--execute']]
  await local.local(args)
  if (IS_ROOT) member.sh(`hook=.; ${FILL} || :`)
  const { exitCode, stdout, stderr } = await member.remote(args)
  expect(exitCode, stdout + stderr).toBe(0)
  member.sh('rm -f zk/*/filler')
  expect(member.files()).toEqual(local.files())
  expect(member.files().length).toBeLessThan(before.length)
})

test('the printed command that accepts a loss keeps --no-start', async () => {
  using member = stoppedMember(DAMAGED_LOG)
  const { stdout } = await member.remote(['data', 'repair', '--remedy', 'log.truncate', '--no-start'])
  const printed = /run: zkops (.*)/.exec(stdout)[1].replace(' --member 3', '').split(' ')
  expect(await member.remote([...printed, '--execute'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('left stopped'),
  })
})
