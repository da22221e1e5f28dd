/*
 * Files stored by the released build (recorded by scripts/stored-fixtures) must keep working, and files of an unknown
 * format version must be reported. The assertions use codes and JSON fields, so that messages can be reworded.
 */

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { readUndoFile } from '../../src/change/znodes/read-undo-file.ts'
import { prepareSaved, readSavedPlan } from '../../src/operations/reconfig/plan/saved-plan.ts'
import { prepareResume } from '../../src/operations/reconfig/resume.ts'
import { zkops } from '../helpers/cli/run.ts'
import { findTarget } from '../helpers/cli/target.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { extractStored } from '../helpers/fixtures/stored.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { FakeEnsemble } from '../helpers/mocks/fake-ensemble.ts'
import { type ModelEnsemble, modelEnsemble, PASSWORD } from '../helpers/mocks/model-ensemble.ts'
import { replaceExports } from '../helpers/runner/replace-exports.ts'

const model = { ensemble: undefined as unknown as ModelEnsemble }
replaceExports(await import('../../src/net/client/session.ts'), {
  withSession: (...args: Parameters<ModelEnsemble['withSession']>) => model.ensemble.withSession(...args),
})

const JOURNALS = {
  reconfig: 'state/zkops/journals/20261225T130057Z-reconfig-a79d3fa2.jsonl',
  roll: 'state/zkops/journals/20261225T130059Z-roll-4271e6a6.jsonl',
} as const
const KEPT = 'state/zkops/rolls/315ed3530ed55f26'
const SANDBOX = 'state/zkops/sandboxes/stored.json'
/** The client ports of servers 1 to 4 in the recording. */
const PORTS = [16844, 20118, 20060, 28224]
const RECORDED_MS = Date.parse('2026-12-25T13:01:16Z')

let root: string
beforeEach(() => {
  root = scratchDirectory()
  extractStored(join(FIXTURES, 'stored/5b94517.json'), root)
  vi.stubEnv('XDG_STATE_HOME', join(root, 'state'))
  vi.stubEnv('XDG_CONFIG_HOME', join(root, 'config'))
  vi.stubEnv('ZKOPS_MAINTENANCE_DIR', join(root, 'maintenance'))
  return () => void vi.unstubAllEnvs()
})

const read = (name: string): string => readFileSync(join(root, name), 'utf8')

function write(name: string, text: string): void {
  mkdirSync(dirname(join(root, name)), { recursive: true })
  writeFileSync(join(root, name), text)
}

const edit = (name: string, change: (text: string) => string): void => write(name, change(read(name)))

/** Runs a command with --json. An error document is under `error`. */
async function run(command: string, ...more: readonly string[]) {
  const { exitCode, stdout } = await zkops([...command.split(' '), ...more, '--json'], { cwd: root })
  return { exitCode, ...JSON.parse(stdout) }
}

/** Keeps the first lines of a journal, as if its process had been killed. */
function interrupt(journal: string, lines: number): void {
  edit(journal, (text) => `${text.split('\n').slice(0, lines).join('\n')}\n`)
}

const lastEntry = (journal: string): unknown => JSON.parse(read(journal).trimEnd().split('\n').at(-1)!)

function withPorts(text: string, ports: readonly number[]): string {
  return text.replaceAll(/(?<=127\.0\.0\.1:)\d+(?=")/g, (port) => String(ports[PORTS.indexOf(Number(port))] ?? port))
}

/** Starts three members under the recorded name, and lists them in zkops.yaml in place of the sandbox. */
async function startMembers(): Promise<FakeEnsemble> {
  const ensemble = await FakeEnsemble.start('timeout: 2s', ['3.9.5', '3.9.5', '3.9.5'])
  const inventory = readFileSync(ensemble.inventory, 'utf8')
    .replace('prod:', 'stored:')
    .replaceAll(/\{id: (\d),/g, `{id: $1, config: ${root}/sandbox/server.$1/zoo.cfg,`)
  write('zkops.yaml', inventory)
  rmSync(join(root, SANDBOX))
  return ensemble
}

describe('undo bundles', () => {
  test.each([
    ['repair', 'data repair', 'log.74', ''],
    ['seed', 'data seed', 'snapshot.73', null],
    ['epoch', 'epoch repair', 'currentEpoch', '1'],
  ])('the change in %s is undone', { tags: ['slow'] }, async (name, kind, file, original) => {
    const content = () => (existsSync(join(root, path)) ? read(path) : null)
    const path = `data/${name}/version-2/${file}`
    expect(content()).not.toBe(original)
    expect(await run(`data undo --list data/${name}`)).toMatchObject({ bundles: [{ kind, state: 'done' }] })
    expect(await run(`data undo data/${name} --execute`)).toMatchObject({ exitCode: 0, outcome: 'done' })
    expect(content()).toBe(original)
    expect(readdirSync(join(root, 'data', name))).toEqual(['version-2'])
  })

  test('an unknown version is an error, and nothing is undone', async () => {
    const [id] = readdirSync(join(root, 'data/seed/zkops-undo'))
    edit(`data/seed/zkops-undo/${id}/bundle.json`, (text) => text.replace('"zkopsUndo": 3', '"zkopsUndo": 99'))
    expect(await run('data undo data/seed --execute')).toMatchObject({
      exitCode: 3,
      error: { code: 'input.undo-bundle', message: expect.stringMatching(/\b99\b.*\b3\b/) },
    })
    expect(await run('data undo --list data/seed')).toMatchObject({ bundles: [], unreadable: [{ id }] })
    expect(existsSync(join(root, 'data/seed/version-2/snapshot.73'))).toBe(true)
  })
})

describe.each(['reconfig', 'roll'] as const)('the journal of a %s', { tags: ['slow'] }, (kind) => {
  const journal = JOURNALS[kind]

  test('is listed, and can be aborted if it is unfinished', async () => {
    const { plan } = JSON.parse(read(journal).split('\n')[0]!)
    const steps = plan.steps.map(() => ({ state: 'done' }))
    expect(await run(`${kind} status --all --ensemble stored`)).toMatchObject({
      exitCode: 0,
      changes: [{ kind: plan.kind, outcome: 'done', steps, undo: plan.undo }],
    })
    interrupt(journal, 2)
    const { exitCode, changes } = await run(`${kind} status --ensemble stored`)
    expect([exitCode, changes[0].outcome, changes[0].steps[0].state]).toEqual([1, null, 'unknown'])
    expect(await run(`${kind} abort --ensemble stored`)).toMatchObject({ exitCode: 0, undo: plan.undo })
    expect(lastEntry(journal)).toMatchObject({ event: 'end', outcome: 'aborted' })
  })

  test('is reported and left unchanged if its version is unknown', async () => {
    edit(journal, (text) => text.replace('"zkopsJournal":1', '"zkopsJournal":99'))
    const before = read(journal)
    const message = expect.stringMatching(/\b99\b.*\b1\b/)
    expect(await run(`${kind} status --ensemble stored`)).toMatchObject({
      exitCode: 1,
      findings: [{ code: 'journal.unreadable', message }],
    })
    expect(await run(`${kind} abort --ensemble stored`)).toMatchObject({
      exitCode: 5,
      error: { code: 'refused.journal', message },
    })
    expect(read(journal)).toBe(before)
  })
})

describe('the removal of observer 4', { tags: ['slow'] }, () => {
  const context = { prompt: () => Promise.reject(new Error('asked')), signal: new AbortController().signal }
  const live = () => findTarget({ connect: model.ensemble.connect, authUser: 'super', timeoutMs: 2000 })
  const line = (id: number, role?: string): string => model.ensemble.servers.get(id)!.line(role)

  /** Replaces the recorded addresses with those of the model. */
  function relocated(text: string): string {
    const ports = [...model.ensemble.servers.values()].map(({ tcp }) => tcp.port)
    const entry = /server\.(\d)=[\d.:]+:(participant|observer);[\d.:]+/g
    return withPorts(text, ports).replaceAll(entry, (_, id, role) => line(Number(id), role))
  }

  beforeEach(async () => {
    vi.stubEnv('ZKOPS_PASSWORD', PASSWORD)
    rmSync(join(root, SANDBOX))
    model.ensemble = await modelEnsemble([1, 2, 3, 4])
    model.ensemble.begin([1, 2, 3], [4])
    model.ensemble.version = 0x100000000n
    return () => model.ensemble[Symbol.asyncDispose]()
  })

  test.each([
    ['before the request', 2, [4], 1],
    ['after the request', 2, [], 0],
    ['before the verification', 3, [], 0],
  ])('is resumed from a journal that ends %s', async (_, lines, observers, requests) => {
    model.ensemble.begin([1, 2, 3], observers)
    edit(JOURNALS.reconfig, relocated)
    interrupt(JOURNALS.reconfig, lines)
    const { change } = await prepareResume(
      { live: await live(), journal: undefined, accept: [], strict: false },
      context,
    )
    expect(change.refused).toBeNull()
    await change.apply()
    expect(model.ensemble).toMatchObject({ lines: [line(1), line(2), line(3)], changes: requests })
    expect(lastEntry(JOURNALS.reconfig)).toMatchObject({ event: 'end', outcome: 'done' })
  })

  test('is applied from the saved plan', async () => {
    // The checksum covers the recorded addresses, so they are replaced after it was verified.
    const saved = JSON.parse(relocated(JSON.stringify(await readSavedPlan(join(root, 'state/plan.json')))))
    const { change } = await prepareSaved(saved, { live: await live(), strict: false }, context)
    expect(change.refused).toBeNull()
    await change.apply()
    expect(model.ensemble).toMatchObject({ lines: [line(1), line(2), line(3)], changes: 1 })
  })

  test('is not applied from a plan of an unknown version', async () => {
    edit('state/plan.json', (text) => text.replace('"zkopsPlan": 1', '"zkopsPlan": 99'))
    expect(await run(`reconfig apply --plan state/plan.json --connect ${live().connect} --execute`)).toMatchObject({
      exitCode: 3,
      error: { code: 'input.plan', message: expect.stringMatching(/\b99\b.*\b1\b/) },
    })
  })
})

test('an interrupted roll config is resumed, and its undo command restores the files', {
  tags: ['slow'],
  timeout: 120_000,
}, async () => {
  await using ensemble = await startMembers()
  const files = (directory: (id: number) => string) => [1, 2, 3].map((id) => read(`${directory(id)}/zoo.cfg`))
  const current = () => files((id) => `sandbox/server.${id}`)
  const [old, wanted] = [files((id) => `${KEPT}/old/${id}`), files((id) => `${KEPT}/new/${id}`)]
  const entries = ensemble.ports.map((_, i) => `server.${i + 1}=127.0.0.1:${2000 + i}:${3000 + i}:participant`)
  for (const id of [1, 2, 3]) {
    write(`sandbox/server.${id}/zoo.cfg`, (id === 1 ? wanted : old)[id - 1]!)
    write(`sandbox/server.${id}/zoo.cfg.dynamic.100000015`, entries.map((one) => `${one};2181\n`).join(''))
    write(`sandbox/server.${id}/data/myid`, String(id))
    write(`sandbox/server.${id}/data/version-2/snapshot.0`, '')
    write(`sandbox/server.${id}/datalog/version-2/log.1`, '')
  }
  edit(JOURNALS.roll, (text) =>
    withPorts(text, ensemble.ports).replace(/(?<="configuration":")[^"]*/, entries.join('\\n')),
  )
  interrupt(JOURNALS.roll, 3)

  // The restart command asks this process, which runs the members, through a file.
  const exec = `touch ${root}/restart.{id}; while [ -e ${root}/restart.{id} ] || [ -e ${root}/restarting ]; do sleep 0.05; done`
  const restarted: number[] = []
  const timer = setInterval(async () => {
    const id = [1, 2, 3].find((one) => existsSync(join(root, `restart.${one}`)))
    if (id === undefined) return
    write('restarting', '')
    rmSync(join(root, `restart.${id}`))
    restarted.push(id)
    await ensemble.end(id)
    // The closed port is the only evidence of a restart, so it must outlast a stall of zkops.
    await sleep(1500)
    await ensemble.begin(id)
    rmSync(join(root, 'restarting'))
  }, 20)
  onTestFinished(() => clearInterval(timer))

  const resumed = await run('roll resume --ensemble stored --execute --exec', exec)
  expect(resumed).toMatchObject({ exitCode: 0, refused: null, outcome: 'done' })
  expect([restarted, current()]).toEqual([[3, 2], wanted])
  expect(lastEntry(JOURNALS.roll)).toMatchObject({ event: 'end', outcome: 'done' })

  const undo = JSON.parse(read(JOURNALS.roll).split('\n')[0]!).plan.undo.replace('zkops ', '')
  expect(await run(`${undo} --settle 50ms --execute --exec`, exec)).toMatchObject({ exitCode: 0, outcome: 'done' })
  expect(current()).toEqual(old)
})

describe('health state', { tags: ['slow'] }, () => {
  const check = () => run('health check --ensemble stored --state state/health.json')
  const codes = (result: { findings: readonly { code: string }[] }) => result.findings.map(({ code }) => code)

  /** Moves the recording to the present, so that its maintenance window is active. */
  function relocate({ ports }: FakeEnsemble): void {
    const offsetMs = Date.now() - RECORDED_MS
    const shifted = (time: string): string => new Date(Date.parse(time) + offsetMs).toISOString()
    for (const name of ['state/health.json', 'state/health.json.silence']) {
      edit(name, (text) => withPorts(text, ports).replaceAll(/2026-12-25T[\d:.]+Z/g, shifted))
    }
    // The observer is not among the members that were started.
    const state = JSON.parse(read('state/health.json'))
    delete state.places[`127.0.0.1:${PORTS[3]}`]
    write('state/health.json', JSON.stringify(state))
  }

  test('the next check continues the state and observes the maintenance window', async () => {
    await using ensemble = await startMembers()
    relocate(ensemble)
    const before = JSON.parse(read('state/health.json'))
    const result = await check()
    expect(codes(result)).not.toContain('health.state-ignored')
    expect(result.silence).toEqual(JSON.parse(read('state/health.json.silence')))
    const after = JSON.parse(read('state/health.json'))
    expect([before.leader, after.leader, after.leaderChanges.length]).toEqual([3, 2, 1])
    expect(after.trend[0]).toEqual(before.trend[0])
  })

  test('an unknown version is reported and left unchanged', async () => {
    await using ensemble = await startMembers()
    relocate(ensemble)
    edit('state/health.json', (text) => text.replace('"form":1', '"form":99'))
    const before = read('state/health.json')
    const finding = { code: 'health.state-ignored', message: expect.stringMatching(/\b99\b.*\b1\b/) }
    expect((await check()).findings).toContainEqual(expect.objectContaining(finding))
    expect(read('state/health.json')).toBe(before)
  })
})

test('the sandbox record is listed', { tags: ['slow'] }, async () => {
  expect(await run('sandbox ls')).toMatchObject({ exitCode: 0, sandboxes: [{ name: 'stored', zookeeper: '3.9.5' }] })
})

test.each(['cross-dc', 'dev', 'large', 'medium', 'observer', 'small'])(
  'the profile %s works with the inventory and the ejected templates',
  { tags: ['slow'] },
  async (profile) => {
    edit('config/zkops/templates/config/zoo.cfg', (text) => `# ejected\n${text}`)
    const generate = `config generate --profile profiles/${profile}.yaml --inventory inventory/zkops.yaml --output out`
    const result = await run(`${generate} --execute --with compose kubernetes prometheus nagios cron timer`)
    expect(result).toMatchObject({ exitCode: 0, outcome: 'done' })
    expect(read('out/1/zoo.cfg')).toMatch(/^# ejected\n.*^dataLogDir=\/var\/lib\/zookeeper-log$/ms)
    expect(read('out/3/zoo.cfg.dynamic')).toContain('server.3=zk3:')
  },
)

describe('a backup repository of format version 1', () => {
  const repo = (): string => {
    cpSync(join(FIXTURES, 'stored/backup-1'), join(root, 'repo'), { recursive: true })
    return `--repo ${join(root, 'repo')}`
  }

  test('is verified and restored', { tags: ['slow'] }, async () => {
    expect(await run(`backup verify ${repo()}`)).toMatchObject({ exitCode: 0, verdict: 'valid', objects: 3 })
    const restored = await run(`backup restore ${repo()} --at 0x190 --output restored --execute`)
    expect(restored).toMatchObject({ exitCode: 0, plan: { base: { zxid: '0x190', proof: { verdict: 'proved' } } } })
  })

  test('is not written to if its version is newer', async () => {
    const flag = repo()
    edit('repo/repository.json', (text) => text.replace('"version":1', '"version":3'))
    const result = await run(`backup create ${join(FIXTURES, 'examples')} ${flag}`)
    expect(result).toMatchObject({ exitCode: 3, error: { code: 'input.repository-version' } })
    expect(readdirSync(join(root, 'repo/manifests'))).toHaveLength(1)
  })
})

describe('znode files', () => {
  const sample = (name: string): string => readFileSync(join(FIXTURES, 'stored', name), 'utf8')
  const undoneWrites = async (text: string): Promise<string[]> => {
    write('change.undo', text)
    const writes: string[] = []
    for await (const { entries } of readUndoFile(join(root, 'change.undo'), 0)) {
      writes.push(...entries.map(({ entry }) => `${entry.op} ${entry.path}`))
    }
    return writes
  }

  test('an export is read, and an unknown version is reported', { tags: ['slow'] }, async () => {
    write('a.jsonl', sample('znode-export-1.jsonl'))
    expect(await run('znode diff a.jsonl a.jsonl')).toMatchObject({
      exitCode: 0,
      sides: [{ znodes: 4 }, { znodes: 4 }],
    })
    edit('a.jsonl', (text) => text.replace('"zkopsExport":1', '"zkopsExport":99'))
    const error = { code: 'input.export', message: expect.stringMatching(/\b99\b.*\b1\b/) }
    expect(await run('znode diff a.jsonl a.jsonl')).toMatchObject({ exitCode: 3, error })
  })

  test('an undo file is read, and an unknown version is reported', async () => {
    const text = sample('znode-undo-1.jsonl')
    expect(await undoneWrites(text)).toEqual(['delete /a/b/c', 'delete /a/b', 'delete /a/q-0000000007', 'delete /a'])
    await expect(undoneWrites(text.replace(':1}', ':99}'))).rejects.toThrow(/\b99\b.*\b1\b/)
  })
})
