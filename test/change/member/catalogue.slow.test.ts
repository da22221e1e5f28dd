/* Seeded damages from the failure catalogue. The local repair is the oracle for the repair through `exec`. */

import { expect, test } from 'vitest'
import { ENTRIES } from '../../helpers/damage/catalogue.ts'
import { entry as catalogueEntry } from '../../helpers/damage/catalogue-entry.ts'
import { MEMBER_ENTRIES } from '../../helpers/damage/catalogue-members.ts'
import { removeSnapshots } from '../../helpers/damage/catalogue-snapshots.ts'
import { FIXTURE_RELEASES, FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import { IS_ROOT, stoppedMember } from '../../helpers/mocks/stopped-member.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { SEED } from '../../helpers/runner/sample.ts'

/** Seed 7037 has a version-2 inside version-2. */
const SEEDS = [...new Set([7037, ...Array.from({ length: FULL ? 100 : 0 }, (_, i) => 1000 * SEED + i)])]

test.each(SEEDS)(
  'seed %i: a repair through exec equals the local one, and either side undoes it',
  async (seed) => {
    const random = seeded(seed)
    const pick = (all) => all[Math.floor(random() * all.length)]
    for (;;) {
      const entry = pick([...ENTRIES, ...MEMBER_ENTRIES])
      const setup = {
        release: pick(FIXTURE_RELEASES),
        isMinimal: random() < 0.4 && shouldTestWith('busybox'),
        hasMounts: random() < 0.4 && IS_ROOT,
      }
      using member = stoppedMember(entry, setup)
      const original = member.files()
      const args = await member.repairArguments()
      const local = args && (await member.local(args))
      const repaired = member.files()
      // Damage without a remedy does not count.
      if (local === undefined || local.exitCode > 1) continue
      const expectResult = ({ exitCode, stdout, stderr }, code, files) => {
        const title = `${entry.id} ${entry.what} ${JSON.stringify(setup)}\n${stdout}${stderr}`
        expect(exitCode, title).toBe(code)
        expect(member.files(), title).toEqual(files)
      }
      const undo = ['data', 'undo', '--execute']
      expectResult(await member.remote([...undo, '--no-start']), 0, original)
      expectResult(await member.remote([...args, '--no-start']), local.exitCode, repaired)
      expectResult(await (seed % 2 === 0 ? member.local(undo) : member.remote([...undo, '--no-start'])), 0, original)
      expect(member.sh('find zk -name "zkops-undo" -o -name ".zkops-*"')).toBe('')
      return
    }
  },
  180_000,
)

test('an undo through exec removes the log directory that the repair created', async () => {
  const entry = ENTRIES.find(({ what }) => what === 'directory of logs gone')
  using member = stoppedMember(entry, { release: '3.8.6', isMinimal: shouldTestWith('busybox') })
  const stores = () => member.sh('find zk -name version-2 | sort')
  const original = stores()
  const repair = await member.remote([...(await member.repairArguments()), '--no-start'])
  expect(stores(), repair.stdout + repair.stderr).not.toBe(original)
  const undo = await member.remote(['data', 'undo', '--execute', '--no-start'])
  expect([undo.exitCode, stores()], undo.stdout + undo.stderr).toEqual([0, original])
})

test.runIf(IS_ROOT).each([
  // Without its process, nothing shows that the server has another way there, so the repair reports a fault.
  ['only root may enter the parent directory', 'chmod 700 zk', 1],
  ['dataDir belongs to root', 'chown 0:0 zk/it*; chmod 755 zk/it*', 0],
])("root repairs and undoes as the server's user if %s", async (_, setup, exitCode) => {
  using member = stoppedMember(catalogueEntry('S', 'no snapshot', removeSnapshots))
  const args = [...(await member.repairArguments()), '--no-start']
  member.sh(setup)
  const original = member.files()
  const repair = await member.remote(args)
  expect(repair.exitCode, repair.stdout + repair.stderr).toBe(exitCode)
  expect(member.files()).not.toEqual(original)
  expect(member.sh('find zk/it*/* -user 0')).toBe('')
  const undo = await member.remote(['data', 'undo', '--execute', '--no-start'])
  expect([undo.exitCode, member.files()], undo.stdout + undo.stderr).toEqual([0, original])
})
