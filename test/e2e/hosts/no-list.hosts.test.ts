/*
 * The answer about the next start needs no list of faults. A run damages one of the files that a real start reads, asks
 * zkops, and really restarts the member. If it does not serve again, zkops must have said no, or unknown with the name of
 * that file. If it serves, zkops must not have said no.
 *
 * Every file counts, except the data files below version-2, pseudo file systems, and the base system that sshd, systemd and
 * a shell script need themselves: see traced-files.ts. All damage is in the memory of a test host.
 *
 * ZKOPS_MODEL_SEED is the seed of the first run, and ZKOPS_MODEL_RUNS the number of runs. A seed alone fixes its run.
 */
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import { LAYOUTS, type LayoutName } from '../../helpers/hosts/deployments/layouts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { DAMAGES, type Damage, damageFile } from '../../helpers/hosts/next-start/file-damage.ts'
import { outlastSlack, restartServer } from '../../helpers/hosts/next-start/real-start.ts'
import {
  type Access,
  checkHealth,
  deploySite,
  dryRunOf,
  REFUSED,
  type Said,
  type Shape,
  type Site,
  saidAbout,
} from '../../helpers/hosts/next-start/site.ts'
import { filesOfStart } from '../../helpers/hosts/next-start/traced-files.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const RUNS = Number(process.env.ZKOPS_MODEL_RUNS ?? (FULL ? 48 : 2))
/** Consecutive seeds share a deployment. */
const RUNS_PER_SITE = 8
const JAVA_HOME = '/opt/java'

/** `unreadable`: the check has failed as a whole, with the name of a file that stops the start. It is counted apart. */
type Outcome = 'right' | 'unreadable' | 'miss' | 'false no' | 'not refused'

interface Run {
  readonly access: Access
  readonly file: string
  readonly damage: Damage
  readonly random: () => number
}

const pick = <T>(items: readonly T[], random: () => number): T => items[Math.floor(random() * items.length)]!

/** The layouts take turns. One site in ten has three members. */
function siteOf(number: number): { layout: LayoutName; shape: Shape; id: number } {
  const names = Object.keys(LAYOUTS) as LayoutName[]
  const layout = names[number % names.length]!
  const random = seeded(~number)
  if (random() < 0.1) return { layout, shape: 'three members', id: pick([1, 2, 3], random) }
  return { layout, shape: pick(['standalone', 'one member'], random), id: 1 }
}

const directoryOf = (file: string): string => (file.startsWith(`${JAVA_HOME}/`) ? JAVA_HOME : posix.dirname(file))

/** Every directory is equally likely, and Java counts as one, so that its files and the jars do not crowd out the others. */
function runOf(seed: number, files: readonly string[]): Run {
  const random = seeded(seed)
  const directories = [...Map.groupBy(files, directoryOf).values()]
  return {
    access: pick(['root', 'owner'], random),
    file: pick(pick(directories, random), random),
    damage: pick(DAMAGES, random),
    random,
  }
}

/** The name may be that of the file, of a link to it, or of the directory from which it was deleted. */
async function namesFile(host: Host, { inputs }: Said, { file, damage }: Run): Promise<boolean> {
  const targets = (await host.must('xargs -0r realpath -m --', { input: inputs.join('\0') })).split('\n')
  return targets.includes(file) || (damage === 'delete' && targets.includes(posix.dirname(file)))
}

async function perform(site: Site, id: number, run: Run): Promise<{ outcome: Outcome; details: string }> {
  const host = site.host(id)
  await outlastSlack(host, site.layout)
  const restore = await damageFile(host, site.layout, run)
  const said = saidAbout(await checkHealth(site, run.access), site, id)
  const isNo = said.answer === 'no'
  const hasWarned = isNo || (await namesFile(host, said, run))
  const dryRunAgrees = !isNo || (await dryRunOf(site, id, run.access)).exitCode === REFUSED
  const hasLeftPeers = async () => site.ids.length > 1 && (await site.mode(id)) === 'standalone'
  const serves = (await restartServer(host, site.layout)) && !(await hasLeftPeers())

  await restore()
  expect(await restartServer(host, site.layout), `the server serves with ${run.file} restored`).toBe(true)
  await site.serving()

  const details = `said ${said.answer}, ${serves ? 'serves' : 'does not serve'}${said.messages.map((text) => `\n    ${text}`).join('')}`
  if (!serves && !hasWarned) return { outcome: 'miss', details }
  if (said.answer === 'error') return { outcome: serves ? 'false no' : 'unreadable', details }
  if (serves && isNo) return { outcome: 'false no', details }
  return { outcome: dryRunAgrees ? 'right' : 'not refused', details }
}

describeOnHosts('a damaged file that a start reads', () => {
  const seeds = Array.from({ length: RUNS }, (_, i) => SEED + i)
  const timeout = 300_000 + RUNS * 120_000

  test.runIf(shouldTestWith('strace'))(
    'is reported if, and refused only if, it stops the start',
    { timeout },
    async () => {
      const counts: Record<Outcome, number> = { right: 0, unreadable: 0, miss: 0, 'false no': 0, 'not refused': 0 }
      const wrong: string[] = []
      for (const [number, ownSeeds] of Map.groupBy(seeds, (seed) => Math.floor(seed / RUNS_PER_SITE))) {
        const { layout, shape, id } = siteOf(number)
        await using site = await deploySite(layout, shape)
        const files = await filesOfStart(site.host(id), site.layout)
        expect(files).toEqual(
          expect.arrayContaining([`${JAVA_HOME}/bin/java`, expect.stringMatching(/zookeeper.*\.jar$/)]),
        )

        for (const seed of ownSeeds) {
          const run = runOf(seed, files)
          const { outcome, details } = await perform(site, id, run)
          const line = `seed ${seed}: ${outcome}: ${layout}, ${shape}, as ${run.access}: ${run.damage} ${run.file}: ${details}`
          console.log(line)
          counts[outcome]++
          if (outcome !== 'right' && outcome !== 'unreadable') wrong.push(line)
        }
      }
      console.log(`${RUNS} runs from seed ${SEED}: ${JSON.stringify(counts)}`)
      expect(wrong).toEqual([])
    },
  )
})
