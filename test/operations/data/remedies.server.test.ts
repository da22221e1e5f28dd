/*
 * Every command that the doctor prints, for each damage of the catalogue, in awkward places: it is one of a few programs,
 * or a command of ours whose flags and arguments parse, and data repair knows its code.
 */
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Command } from '@oclif/core/command'
import { parse } from '@oclif/core/parser'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { changeLockFor } from '../../../src/change/files/change-lock.ts'
import { prepareSwap } from '../../../src/change/files/prepare-swap.ts'
import { UNDO_DIRECTORY } from '../../../src/change/files/undo-bundle.ts'
import { type DoctorOptions, diagnose } from '../../../src/operations/data/doctor/doctor.ts'
import { planRepair } from '../../../src/operations/data/repair/repair.ts'
import { planUndo } from '../../../src/operations/data/repair/undo.ts'
import { explain } from '../../../src/operations/meta/explain.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { expectSame, fileStates } from '../../helpers/assertions/file-states.ts'
import { run } from '../../helpers/cli/run.ts'
import { build } from '../../helpers/commands/snapshot-build.ts'
import { ENTRIES, separateLogDir, trimNewest } from '../../helpers/damage/catalogue.ts'
import { MEMBER_ENTRIES } from '../../helpers/damage/catalogue-members.ts'
import { DamagedDirectory, DamagedFile } from '../../helpers/damage/damaged-directory.ts'
import { copyMerged, startAll } from '../../helpers/oracles/server-start.ts'
import { sampled, scenarioReleases } from '../../helpers/runner/sample.ts'

const root = mkdtempSync(join(tmpdir(), "zkops it's ünusual-"))
afterAll(() => rmSync(root, { recursive: true }))

/** As a shell splits it. */
async function words(line: string): Promise<readonly string[]> {
  const { stdout } = await run('sh', ['-c', `printf '%s\\0' ${line}`])
  return stdout.split('\0').slice(0, -1)
}

const PROGRAMS = ['tar', 'gunzip', 'mkdir', 'chmod', 'chown', 'sed', 'df']

/** The longest words that name a command. */
async function commandOf(argv: readonly string[]): Promise<{ command: Command.Class; rest: readonly string[] }> {
  const [topic, name] = argv
  const file = `../../../src/commands/${topic}/${name}.ts`
  const module = (await import(file)) as { default: Command.Class }
  return { command: module.default, rest: argv.slice(2) }
}

async function check(line: string): Promise<void> {
  const [program, ...argv] = await words(line)
  if (PROGRAMS.includes(program!)) return
  expect(program, line).toBe('zkops')
  const { command, rest } = await commandOf(argv)
  const { args, flags, baseFlags, strict } = command
  const input = { args, flags: { ...baseFlags, ...flags }, strict }
  await expect(parse([...rest], input as never), line).resolves.toBeTruthy()
}

describe.each(scenarioReleases(['3.5.10', '3.8.6', '3.9.7', '3.10.0'], ['3.9.7']))('%s', (server) => {
  test('every remedy for every kind of damage', { timeout: 600_000 }, async () => {
    const lines = new Map<string, DoctorOptions>()
    const codes = new Set<string>()
    const all = [...ENTRIES, ...MEMBER_ENTRIES]
    for (const [n, { damage, role = 'standalone', flags, apart }] of sampled(all, 50).entries()) {
      const fixture = role === 'quorum' ? '3.8.6/ensemble/server.3' : '3.8.6/standalone'
      const dir = copyMerged(fixture, join(root, `${server} ${n}`))
      const victim = new DamagedDirectory(dir)
      trimNewest(victim, role === 'standalone' ? 9 : 1)
      const peer = `${dir} peer`
      cpSync(dir, peer, { recursive: true })
      const logDir = apart ? separateLogDir(victim) : undefined
      damage(victim)
      const options: DoctorOptions = {
        dir,
        server,
        role,
        logDir,
        jvmFlags: (flags ?? []).map((flag) => `-D${flag}`),
        peers: n % 2 === 0 ? [peer] : [],
        signal: new AbortController().signal,
        progress: noProgress,
      }
      const { remedies } = await diagnose(options)
      for (const { code, command } of remedies) {
        if (code !== null) codes.add(code)
        // one of each kind and shape
        const shape = command.replaceAll(root, '').replaceAll(/\d+/g, '')
        if (!lines.has(shape)) await check(command)
        lines.set(shape, options)
      }
    }
    expect(lines.size).toBeGreaterThan(10)
    for (const code of codes) await expect(explain(code), code).resolves.toMatchObject({ code })
  })
})

test('the remedy commands for configurations, myid and directories also parse', async () => {
  // a server reads its configuration as Latin-1
  const plain = mkdtempSync(join(tmpdir(), 'zkops plain-'))
  onTestFinished(() => rmSync(plain, { recursive: true }))
  const dir = copyMerged('3.8.6/ensemble/server.3', join(plain, 'member'))
  const config = join(plain, 'zoo cfg', 'zoo.cfg')
  mkdirSync(join(plain, 'zoo cfg'))
  const servers = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${2000 + id}:${3000 + id};${4000 + id}`)
  writeFileSync(config, `tickTime=2000\ndataDir=${dir}\ninitLimit=5\nsyncLimit=2\n${servers.join('\n')}\n`)
  const options = { dir, server: '3.8', jvmFlags: [], peers: [], config, progress: noProgress }
  const look = async () => diagnose({ ...options, signal: new AbortController().signal })
  const refused = await look()
  expect(refused.prediction.reason).toBe('data.config')
  for (const { command } of refused.remedies) await check(command)
  writeFileSync(join(dir, 'myid'), '3\n')
  writeFileSync(join(dir, 'version-2/currentEpoch'), 'two')
  const { remedies } = await look()
  expect(remedies.map(({ code }) => code)).toEqual(['epoch.repair', 'data.resync'])
  for (const { command } of remedies) await check(command)
})

describe('data repair', () => {
  const options = (dir: string): Parameters<typeof planRepair>[0] => ({
    dir,
    server: '3.8',
    jvmFlags: [],
    peers: [],
    acceptLoss: false,
    signal: new AbortController().signal,
    progress: noProgress,
  })
  const broken = (name: string, damage: (victim: DamagedDirectory) => void, fixture = '3.8.6/standalone') => {
    const victim = new DamagedDirectory(copyMerged(fixture, join(root, name)))
    damage(victim)
    return victim.dir
  }
  const flipped = (victim: DamagedDirectory) => {
    const { at } = victim.log().record(2)
    victim
      .log()
      .flip(at + 40)
      .flip(at + 41)
  }

  test('a remedy that is not proposed is a usage error that lists the proposed ones', async () => {
    const dir = broken('wrong', (victim) => victim.write('log.f0', ''))
    await expect(planRepair({ ...options(dir), remedy: 'log.mend' })).rejects.toMatchObject({ code: 'usage' })
    await expect(planRepair({ ...options(dir), plan: 2 })).rejects.toMatchObject({
      hint: expect.stringContaining('log.empty'),
    })
  })

  test('the first remedy for an intact but oversized record is a larger limit', async () => {
    const dir = broken('too long', () => {})
    const small = { ...options(dir), jvmFlags: ['-Djute.maxbuffer=100'] }
    const { prediction, remedies } = await diagnose(small)
    expect([prediction.outcome, prediction.reason]).toEqual(['refuses', 'log.length'])
    const [flag] = /-Djute\.maxbuffer=\d{4}/.exec(remedies[0]!.command)!
    expect(remedies[0]).toMatchObject({ code: null, loses: 'nothing' })
    expect((await planRepair({ ...small, plan: 1 })).change.refused?.code).toBe('refused.other-command')
    const then = await diagnose({ ...small, jvmFlags: [...small.jvmFlags, flag] })
    expect([then.prediction.outcome, then.prediction.lastZxid]).toEqual(['serves', 0x73n])
  })

  test('the only remedy for an intact but oversized snapshot is a larger limit', async () => {
    const dir = broken('long snapshot', (victim) => void victim.log(1).remove())
    const small = { ...options(dir), jvmFlags: ['-Djute.maxbuffer=1000', '-Dzookeeper.jute.maxbuffer.extrasize=1'] }
    const { findings, remedies } = await diagnose(small)
    expect(findings.map(({ code }) => code)).toContain('data.snapshot-oversized')
    expect(remedies).toMatchObject([{ code: null, loses: 'nothing' }])
    const [flag] = /-Djute\.maxbuffer=(?!1000\b)\d+/.exec(remedies[0]!.command)!
    const then = await diagnose({ ...small, jvmFlags: [...small.jvmFlags, flag] })
    expect([then.prediction.snapshot, then.prediction.lastZxid]).toEqual(['snapshot.49', 0x73n])
  })

  test('an intact directory needs no repair', async () => {
    const { change } = await planRepair(options(broken('whole', () => {})))
    expect(change).toMatchObject({ refused: null, plan: { steps: [] } })
  })

  test('refuses a repair that loses data, and names the zxid range', async () => {
    const { change, typed } = await planRepair(options(broken('loses', flipped)))
    expect(typed).toMatch(/^0x[0-9a-f]+\.\.0x[0-9a-f]+$/)
    expect(change.refused).toMatchObject({ code: 'refused.loss', why: expect.stringContaining(`--confirm ${typed}`) })
    expect(change.plan.loses.znodes.length).toBeGreaterThan(0)
  })

  test('damage in a log that the snapshot covers loses nothing', async () => {
    const damage = (victim: DamagedDirectory) => {
      const { at } = victim.log(1).record(5)
      victim
        .log(1)
        .flip(at + 40)
        .flip(at + 41)
    }
    const dir = broken('covered', damage)
    const { change, typed } = await planRepair(options(dir))
    expect([typed, change.plan.base.remedy]).toEqual([null, 'log.covered'])
    await change.apply()
    expect((await diagnose(options(dir))).prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x73n, nodes: 59 })
    // the newest log, since nothing was written after the snapshot
    const quiet = broken('covered and newest', (victim) => {
      damage(victim)
      victim.log().remove()
    })
    expect((await planRepair(options(quiet))).change.plan.base.remedy).toBe('log.covered')
  })

  describe('damage that the snapshot covers, in a log that continues after it', () => {
    // log.4a ends with 0x6a, the snapshot is that of 0x69
    const hit = (log: DamagedFile, record: number) => {
      const { at } = log.record(record)
      log.flip(at + 40).flip(at + 41)
    }
    const zeroed = (log: DamagedFile) => {
      const { at } = log.record(4)
      writeFileSync(log.file, readFileSync(log.file).fill(0, at, at + 300))
    }
    const both = (later: number, record: number) => (victim: DamagedDirectory) => {
      hit(victim.log(later), record)
      hit(victim.log(1), 4)
    }

    test.each<[string, string, (victim: DamagedDirectory) => void, readonly string[], string]>([
      ['a checksum', '3.9.7', (victim) => hit(victim.log(1), 4), ['log.covered'], '0x73'],
      ['the first record', '3.9.7', (victim) => hit(victim.log(1), 0), ['log.covered'], '0x73'],
      ['up to the last covered record', '3.9.7', both(1, 31), ['log.covered'], '0x73'],
      ['zeros, taken for a gap', '3.9.7', (victim) => zeroed(victim.log(1)), ['log.covered'], '0x73'],
      ['zeros, passed over in silence', '3.8.6', (victim) => zeroed(victim.log(1)), ['log.covered'], '0x73'],
      ['and the next log', '3.9.7', both(0, 4), ['log.covered', 'log.truncate'], '0x6e'],
      ['and the record that is needed', '3.9.7', both(1, 32), ['log.covered', 'log.truncate'], '0x69'],
    ])('%s', async (name, server, damage, way, lastZxid) => {
      const dir = copyMerged('3.9.5/standalone', join(root, `front ${name}`))
      damage(new DamagedDirectory(dir))
      for (const remedy of way) {
        const { change } = await planRepair({ ...options(dir), server, acceptLoss: remedy === 'log.truncate' })
        expect([change.refused, change.plan.base.remedy]).toEqual([null, remedy])
        await change.apply()
      }
      expect((await diagnose({ ...options(dir), server })).loss).toEqual([])
      const [real] = await startAll(server, [{ name, role: 'standalone', dataDir: dir, logDir: dir, flags: [] }])
      expect(real).toMatchObject({ serves: true, lastZxid })
    })

    test('a requested truncation also removes the damage', async () => {
      const dir = copyMerged('3.9.5/standalone', join(root, 'front cut'))
      hit(new DamagedDirectory(dir).log(1), 4)
      const { change, typed } = await planRepair({ ...options(dir), remedy: 'log.truncate', acceptLoss: true })
      expect(typed).toBe('0x6a..0x73')
      // of 0x6a and of 0x69, both behind the damage
      expect(change.plan.loses.znodes).toContain('/more/n-0000000019')
      expect(change.plan.loses.znodes).not.toContain('/more/n-0000000018')
      await change.apply()
      expect((await diagnose(options(dir))).prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x69n })
    })
  })

  test('quarantines a dangling link to a log, and loses the records of that log', async () => {
    const dir = broken('dead link', (victim) => {
      const { file } = victim.log()
      victim.log().remove()
      symlinkSync(`${file}-gone`, file)
    })
    const { change, typed } = await planRepair({ ...options(dir), acceptLoss: true })
    expect([change.plan.base.remedy, change.plan.steps.length, typed]).toEqual(['log.truncate', 1, '0x4a..0x4a'])
    await change.apply()
    expect((await diagnose(options(dir))).prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x49n })
  })

  test('a copy of the damaged log does not restore truncated transactions', async () => {
    const dir = broken('fixed by others', (victim) => {
      victim.snapshot().remove()
      flipped(victim)
      // what the stock toolkit makes of it
      victim
        .log()
        .copy(`${victim.logs.at(-1)}.fixed`)
        .restamp(2, () => undefined)
    })
    const cut = { ...options(dir), remedy: 'log.truncate', acceptLoss: true }
    const { change, typed } = await planRepair(cut)
    expect([typed, change.plan.loses.txns]).toEqual(['0x4c..0x73', 0x73 - 0x4b])
    expect((await change.apply()).verified.map(({ ok }) => ok)).toEqual([true, true])
    expect((await diagnose(options(dir))).prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x4bn })
  })

  test('quarantines a partial copy that a server opens instead of the log, without loss', async () => {
    const dir = broken('copied in part', () => {}, '3.5.10/standalone')
    const victim = new DamagedDirectory(dir)
    const { file, bytes } = victim.log()
    const { end } = victim.log().record(12)
    // A server opens only one of the logs that are named below its snapshot.
    const [zxid, output] = [victim.lastName + 4n, `${dir} built`]
    await build({ location: dir, at: { zxid }, zookeeper: '3.5', output })
    victim.snapshot().remove()
    victim.write(`snapshot.${zxid.toString(16)}`, new DamagedDirectory(output).snapshot().bytes)
    const whole = (await diagnose(options(dir))).prediction.lastZxid
    // which one of equal zxids that is depends on the order of the directory
    for (let i = 0; ; i++) {
      const copy = `${file}.${i}`
      writeFileSync(copy, bytes.subarray(0, end))
      if (i % 2 === 1) {
        rmSync(file)
        writeFileSync(file, bytes)
      }
      const { loss, remedies } = await diagnose(options(dir))
      if (loss.length > 0) {
        expect(loss[0]!.why).toContain('only one of the logs')
        expect(remedies[0]).toMatchObject({ code: 'log.stray-copy', loses: 'nothing' })
        break
      }
      rmSync(copy)
    }
    const { change, typed } = await planRepair(options(dir))
    expect(typed).toBe(null)
    await change.apply()
    expect((await diagnose(options(dir))).prediction.lastZxid).toBe(whole)
  })

  test('repairs a gap in the logs before an invalid epoch file', async () => {
    const fixture = '3.8.6/ensemble/server.3'
    const peers = [broken('whole member', () => {}, fixture)]
    const dir = broken(
      'epoch and hole',
      (victim) => {
        victim.log().drop(10, 12)
        victim.write('currentEpoch', '')
      },
      fixture,
    )
    const remedies = async (peers: readonly string[]) => (await diagnose({ ...options(dir), peers })).remedies
    expect((await remedies([])).map(({ code }) => code)).toEqual(['data.resync', 'log.truncate'])
    expect((await remedies(peers))[0]!.code).toBe('log.patch')
    const { change } = await planRepair({ ...options(dir), peers })
    expect((await change.apply()).verified.map(({ ok }) => ok)).toEqual([false])
    const [then] = await remedies(peers)
    const wanted = ['data', 'repair', dir, '--remedy', 'epoch.repair', '--peer', ...peers]
    expect(await words(then!.command)).toEqual(expect.arrayContaining(wanted))
    await (await planRepair({ ...options(dir), peers })).change.apply()
    expect((await diagnose(options(dir))).prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x20000002cn })
  })

  test('after a crash before the epoch write, quarantines the snapshot and then repairs the epoch', async () => {
    const dir = broken(
      'crashed',
      (victim) => {
        const { file } = victim.snapshot()
        truncateSync(file, 900)
        victim.write('currentEpoch', '1')
      },
      '3.8.6/ensemble/server.3',
    )
    const codes: (string | null)[] = []
    for (let step = 0; step < 2; step++) {
      const [first] = (await diagnose(options(dir))).remedies
      codes.push(first!.code)
      const { stepsDone } = await (await planRepair({ ...options(dir), remedy: first!.code! })).change.apply()
      expect(stepsDone).toBe(1)
    }
    expect(codes).toEqual(['data.snapshot-failed', 'epoch.repair'])
    expect((await diagnose(options(dir))).prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x20000002cn })
  })

  test('never overwrites a different file when moving misplaced files', async () => {
    const victim = new DamagedDirectory(copyMerged('3.8.6/standalone', join(root, 'mixed')))
    const logDir = separateLogDir(victim)
    const [log] = readdirSync(join(logDir, 'version-2'))
    victim.write(log!, 'x'.repeat(100))
    const mixed = { ...options(victim.dir), role: 'standalone', logDir } as const
    const { remedies } = await diagnose(mixed)
    expect(remedies.map(({ code, command }) => [code, command.split(' ').slice(0, 3).join(' ')])).toEqual([
      [null, 'zkops log diff'],
    ])
    expect((await planRepair(mixed)).change.refused?.code).toBe('refused.other-command')
    // a second history, begun while the logs lay elsewhere
    victim.write(log!, '')
    const real = new DamagedFile(join(logDir, 'version-2/log.1'))
    victim.write('log.2', real.bytes.subarray(0, real.record(3).end))
    const [second] = (await diagnose(mixed)).remedies
    expect(second).toMatchObject({ code: null, why: expect.stringMatching(/^log\.2 .* overlaps the logs .* to 0x73/) })
    expect(await words(second!.command)).toEqual(['zkops', 'log', 'diff', victim.version2, join(logDir, 'version-2')])
    rmSync(join(victim.version2, 'log.2'))
    // empty, the same, or free
    victim.write(log!, '')
    victim.write('log.f00', 'a newer one')
    const { change } = await planRepair(mixed)
    expect(change.plan.steps.map(({ action }) => action)).toEqual(['rename', 'move away'])
  })

  test('quarantines consecutive failing snapshots together, and reports their loss', async () => {
    const dir = broken('all refuse', (victim) => {
      for (const back of [0, 1]) {
        victim.snapshot(back).edit((bytes) => {
          bytes.writeInt32BE(-1, 20 + 12 * bytes.readInt32BE(16) + 4 + 8)
          return bytes
        })
      }
      for (const name of victim.logs.slice(1)) rmSync(join(victim.version2, name))
    })
    const { change, typed } = await planRepair(options(dir))
    expect(typed).toBe('0x29..0x49')
    expect(change.plan.steps).toHaveLength(2)
  })

  test('reports, resumes or undoes an interrupted repair, unless other files have changed', async () => {
    const half = async (name: string) => {
      const dir = broken(name, (victim) => {
        victim.write('log.f0', '')
        victim.write('log.f1', '')
      })
      const targets = ['log.f0', 'log.f1'].map((file) => join(dir, 'version-2', file))
      const changes = targets.map((target) => ({ kind: 'remove', target }) as const)
      await prepareSwap(dir, 'data repair', changes, new AbortController().signal)
      unlinkSync(targets[0]!)
      return dir
    }
    const first = await half('half')
    const { findings, remedies } = await diagnose(options(first))
    expect([findings[0]!.code, remedies[0]!.code]).toEqual(['data.repair-unfinished', 'data.repair-unfinished'])
    const { change } = await planRepair(options(first))
    expect((await change.apply()).verified.map(({ ok }) => ok)).toEqual([true, true])
    expect(readdirSync(join(first, 'version-2')).some((file) => file.startsWith('log.f'))).toBe(false)

    const second = await half('half again')
    await (await planUndo({ args: [second] })).apply()
    expect(readdirSync(join(second, 'version-2'))).toEqual(expect.arrayContaining(['log.f0', 'log.f1']))
    expect(readdirSync(second)).toEqual(['version-2'])

    const third = await half('half and touched')
    writeFileSync(join(third, 'version-2/snapshot.1'), '')
    expect((await diagnose(options(third))).findings.map(({ code }) => code)).not.toContain('data.repair-unfinished')
    expect((await planUndo({ args: [third] })).refused?.code).toBe('refused.changed')
  })

  test('a snapshot quarantined by an earlier repair still counts toward a later loss', async () => {
    const dir = broken('moved before', (victim) => {
      victim.snapshot().edit((bytes) => {
        bytes.writeInt32BE(-1, 20 + 12 * bytes.readInt32BE(16) + 4 + 8)
        return bytes
      })
      for (const name of victim.logs.slice(1)) rmSync(join(victim.version2, name))
      // the only log that is left is damaged, too
      victim.log().flip(victim.log().record(2).at + 40)
    })
    const first = await planRepair(options(dir))
    expect(first).toMatchObject({
      typed: null,
      change: { plan: { steps: [{ target: expect.stringMatching(/snapshot/) }] } },
    })
    await first.change.apply()
    const { change, typed } = await planRepair({ ...options(dir), remedy: 'log.truncate' })
    expect(change.refused?.code).toBe('refused.loss')
    expect(typed).toMatch(/^0x[0-9a-f]+\.\.0x49$/)
  })

  test('refuses if files change after planning, even while new ones are being written', async () => {
    const dir = broken('written meanwhile', (victim) => victim.log().flip(victim.log().record(5).end - 1))
    const file = join(dir, 'version-2/log.f00')
    const planned = async () => (await planRepair(options(dir))).change
    const added = await planned()
    writeFileSync(file, '')
    const before = fileStates(dir)
    await expect(added.apply()).rejects.toMatchObject({ code: 'refused.moved', message: expect.stringContaining(file) })
    expectSame(fileStates(dir), before)
    rmSync(file)

    const late = new DamagedDirectory(dir).log().file
    let writing = false
    const during = await planRepair({
      ...options(dir),
      progress: {
        ...noProgress,
        start: (what, total, unit) => {
          noProgress.start(what, total, unit)
          if (writing) appendFileSync(late, Buffer.alloc(1))
        },
      },
    })
    writing = true
    await expect(during.change.apply()).rejects.toMatchObject({ code: 'refused.moved' })
    expect(readdirSync(dir)).toEqual(['version-2'])
  })

  test('refuses a concurrent repair, and one planned before the other finished', async () => {
    const dir = broken('two at a time', (victim) => victim.log().flip(victim.log().record(5).end - 1))
    const [one, other] = [await planRepair(options(dir)), await planRepair(options(dir))]
    const alone = await changeLockFor(dir)
    await alone(() => expect(one.change.apply()).rejects.toMatchObject({ code: 'refused.busy' }))
    expect(readdirSync(dir)).toEqual(['version-2'])
    await one.change.apply()
    await expect(other.change.apply()).rejects.toMatchObject({ code: 'refused.moved' })
    expect(readdirSync(join(dir, UNDO_DIRECTORY))).toHaveLength(1)
    expect((await diagnose(options(dir))).loss).toEqual([])
    await (await planUndo({ args: [dir] })).apply()
    expect(readdirSync(dir)).toEqual(['version-2'])
  })

  test.each([0, 1])(
    'a member is emptied without consent only when the rest of the ensemble is proven to have everything, with damage in log %i from the end',
    async (back) => {
      const dir = broken(
        `member broken ${back}`,
        (victim) => void victim.log(back).flip(victim.log(back).record(2).at + 40),
        '3.8.6/ensemble/server.3',
      )
      const asked: bigint[] = []
      const plan = (safe: boolean) =>
        planRepair({
          ...options(dir),
          role: 'quorum',
          remedy: 'data.resync',
          proof: async ({ lastZxid }) => {
            asked.push(lastZxid)
            return { safe, evidence: 'asked' }
          },
        })
      expect((await plan(false)).change.refused?.code).toBe('refused.loss')
      const { change, typed } = await plan(true)
      expect([change.refused, typed, change.plan.loses.txns]).toEqual([null, null, 0])
      expect(asked).toEqual([0x20000002cn, 0x20000002cn])
    },
  )

  test('resyncs a member with intact files on request', async () => {
    const dir = broken('member whole', () => {}, '3.8.6/ensemble/server.3')
    const plan = (role: 'quorum' | 'standalone') => planRepair({ ...options(dir), role, remedy: 'data.resync' })
    const { change, typed } = await plan('quorum')
    expect([change.refused?.code, typed]).toEqual(['refused.loss', '0x0..0x20000002c'])
    expect((await plan('standalone')).change.plan.steps).toEqual([])
  })
})
