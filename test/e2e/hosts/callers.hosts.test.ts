/*
 * Runs the examples of the offline commands as every kind of user, on ordinary and on restricted file systems. Commands that
 * create an output are in outputs.hosts.test.ts.
 */
import { rmSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createExampleDirectory, resetExampleDirectory } from '../../helpers/cli/example-directory.ts'
import { examplesIn } from '../../helpers/cli/example-places.ts'
import { manifestCommands } from '../../helpers/cli/manifest.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { type Caller, fillDisk, readOnlyScratch, runAs, SERVICE_UID } from '../../helpers/hosts/callers.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { SEED, sampled } from '../../helpers/runner/sample.ts'

const DIRECTORY = '/srv/examples'
const WORLDS = ['an ordinary disk', 'a read-only mount', 'a nearly full disk', 'a read-only TMPDIR'] as const
type World = (typeof WORLDS)[number]

/** The commands whose output differs between two runs, so that only their exit codes are compared. */
const VARYING: Record<string, string> = {
  'config:detect': 'It reports the free memory.',
  'backup:ls': 'It reports ages.',
}
/** These commands write unencrypted data to TMPDIR, so they refuse to choose another directory. */
const NEEDS_TMPDIR = new Set(['backup:verify'])
const CREATES_OUTPUT = /--(output|eject|html|ncdu)\b|backup (create|archive)|inventory init/
const CHANGES = / --(dry-run|execute)\b/

const withoutHome = (text: string): string => text.replaceAll(/\S*\/\.config\/zkops/g, '~/.config/zkops')

const examples = manifestCommands()
  .filter(({ needsServers }) => !needsServers)
  .flatMap((command) => {
    const lines = examplesIn('files', [command]).map(({ line }) => line.replace(' --json', ''))
    const usable = lines.filter((example) => !CREATES_OUTPUT.test(example))
    const example = usable.find((one) => CHANGES.test(one)) ?? usable[0]
    return example === undefined ? [] : [{ id: command.id, example }]
  })
const changes = examples.filter(({ example }) => CHANGES.test(example))
const readers = examples.filter((one) => !changes.includes(one))
const JUDGES_SERVER = /^(data|epoch):|^config:lint$/

/** Every caller in every world, or outside the full tier a few pairs that rotate with the command and the seed. */
function casesOf(commands: typeof examples, callers: readonly Caller[], count: number) {
  const pairs = WORLDS.flatMap((_, shift) =>
    callers.map((caller, i) => ({ caller, world: WORLDS[(i + shift) % WORLDS.length]! })),
  )
  return commands.flatMap((command, i) => {
    const rotated = Array.from({ length: count }, (_, n) => pairs[(count * i + n + SEED) % pairs.length]!)
    return (FULL ? pairs : rotated).map((pair) => ({ ...command, ...pair }))
  })
}

describeOnHosts('offline commands', () => {
  let network: Network
  let host: Host
  let template: string
  let hardened: string

  beforeAll(async () => {
    template = createExampleDirectory()
    resetExampleDirectory(template)
    network = await startNetwork()
    host = await network.start('zk1', { zkops: PACKAGE, mounts: { '/opt/examples': template } })
    hardened = await readOnlyScratch(host)
  })
  afterAll(async () => {
    await network[Symbol.asyncDispose]()
    rmSync(template, { recursive: true })
  })

  /** Returns a function that runs a command in a new copy of the examples, which the service user owns. */
  async function enter(world: World) {
    await host.must(`! mountpoint -q ${DIRECTORY} || umount ${DIRECTORY}
      mkdir -p ${DIRECTORY} && mount -t tmpfs -o size=8m tmpfs ${DIRECTORY} && cd ${DIRECTORY} &&
      cp -a /opt/examples/. . && chmod -R u=rwX,go=rX . && chown -R ${SERVICE_UID}:${SERVICE_UID} .`)
    if (world === 'a nearly full disk') await fillDisk(host, DIRECTORY, 8)
    if (world === 'a read-only mount') await host.must(`mount -o remount,bind,ro ${DIRECTORY}`)
    const prelude = `${world === 'a read-only TMPDIR' ? hardened : 'true'} && cd ${DIRECTORY}`
    return (caller: Caller, line: string) => runAs(host, caller, `${prelude} && ${line}`)
  }

  const selected = [
    ...readers.filter(({ id }) => JUDGES_SERVER.test(id)),
    ...sampled(
      readers.filter(({ id }) => !JUDGES_SERVER.test(id)),
      8,
    ),
  ]
  test.each(casesOf(selected, ['owner', 'login', 'nameless'], 1))(
    '$id gives $caller the answer that it gives root, on $world',
    async ({ id, example, caller, world }) => {
      const run = await enter(world)
      let line = example
      if (world === 'a read-only TMPDIR' && NEEDS_TMPDIR.has(id)) {
        expect(await run(caller, line)).toMatchObject({ exitCode: 6, stderr: expect.stringContaining('Set TMPDIR') })
        line = `export TMPDIR=/tmp && ${line}`
      }
      const [expected, actual] = [await run('root', line), await run(caller, line)]
      expect([0, 1], expected.stderr).toContain(expected.exitCode)
      expect(actual.exitCode, actual.stderr).toBe(expected.exitCode)
      if (id in VARYING) return
      const withoutSudo = actual.stdout.replaceAll(/sudo (env "PATH=\$PATH" )?/g, '')
      expect(withoutHome(withoutSudo)).toBe(withoutHome(expected.stdout))
    },
  )

  test.each(casesOf(changes, ['root', 'owner', 'login', 'nameless'], 2))(
    'a plan of $id that passes for $caller can be applied, on $world',
    async ({ example, caller, world }) => {
      const run = await enter(world)
      const command = example.replace(CHANGES, '')
      const planned = await run(caller, `${command} --dry-run`)
      const applied = await run(caller, `${command} --execute`)
      const output = [planned, applied].map(({ stdout, stderr }) => stdout + stderr).join('\n')
      expect([0, 5], output).toContain(planned.exitCode)
      expect(planned.exitCode === 0 ? [0, 1] : [5], output).toContain(applied.exitCode)
      // Whoever may write is not refused on a disk that has space.
      const mayWrite = ['root', 'owner'].includes(caller) && ['an ordinary disk', 'a read-only TMPDIR'].includes(world)
      if (mayWrite) expect(applied.exitCode, output).toBe(0)
      expect(await host.must(`find ${DIRECTORY} ! -user ${SERVICE_UID} ! -name filler`)).toBe('')
    },
  )
})
