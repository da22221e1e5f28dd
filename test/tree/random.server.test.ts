import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FAITHFUL_RULES, rulesOf } from '../../src/tree/rules.ts'
import { FULL, seeded } from '../helpers/fixtures/fixtures.ts'
import { createPlainTree } from '../helpers/oracles/kernels/tree.ts'
import {
  dump,
  type RestoreCase,
  restoreWithServer,
  restoreWithZkops,
  startsOf,
  type TreeDump,
  zxidsOf,
} from '../helpers/oracles/tree.ts'
import { RELEASES, runJava } from '../helpers/oracles/zookeeper.ts'
import { startEnsemble } from '../helpers/servers/ensemble.ts'

/** A digest lets the comparison wait until a fuzzy snapshot is caught up with; many points are inside such a range. */
const POINTS = 25

/** Without what a restore that starts later cannot know: ids of access lists, and the lists that only history left. */
function withoutAclIds({ lines }: TreeDump): readonly string[] {
  const lists = new Map(
    lines.filter((line) => line.startsWith('acl\t')).map((line) => line.split('\t').slice(1) as [string, string]),
  )
  return lines
    .filter((line) => !/^(acl|zxid)\t/.test(line))
    .map((line) => {
      const fields = line.split('\t')
      return fields[0] === 'node'
        ? [...fields.slice(0, 11), lists.get(fields[11]!) ?? fields[11], ...fields.slice(12)].join('\t')
        : line
    })
    .sort()
}

// Outside the full tier, live.server.test.ts restores the snapshots and logs of the same workload.
test.runIf(FULL).each(RELEASES)(
  'restores of %s under load match the classes of that release, from every fuzzy snapshot',
  async (version) => {
    const properties = {
      preAllocSize: 1024,
      snapCount: 700,
      tickTime: 500,
      extendedTypesEnabled: 'true',
      forceSync: 'no',
    }
    await using ensemble = await startEnsemble({
      zookeeper: version,
      members: 0,
      properties,
      jvmFlags: ['-Dzookeeper.forceSync=no'],
    })
    const client = version.startsWith('3.4') ? '3.5.10' : version
    await runJava(client, 'RandomWorkload', [ensemble.connect, version, '17', '8000', '12000'])
    await ensemble.kill()
    const { dataDir, logDir } = ensemble.status.servers[0]!
    const snapshots = join(dataDir, 'version-2')
    const logs = join(logDir, 'version-2')
    const rules = rulesOf(version)
    const random = seeded(3)
    const zxids = await zxidsOf(logs)
    const starts = startsOf(snapshots)
    const whole = (from: bigint | null): RestoreCase => ({ name: `from ${from?.toString(16)}`, snapshots, logs, from })
    const points = Array.from({ length: POINTS }, (): RestoreCase => {
      const from = starts[Math.floor(random() * starts.length)]!
      // most of them close behind a snapshot, where it is fuzzy
      const later = zxids.filter((zxid) => zxid > from)
      const last = later[Math.floor(later.length * random() ** 4)] ?? zxids.at(-1)!
      return { name: `from ${from.toString(16)} to ${last.toString(16)}`, snapshots, logs, from, last }
    })
    expect(starts.length).toBeGreaterThan(3)

    // With the rules of zkops, every snapshot leads to the same tree as the whole history.
    const exact = withoutAclIds(dump(await restoreWithZkops(whole(starts[0]!), { rules: FAITHFUL_RULES })))
    const fuzzy: bigint[] = []
    for (const from of starts.slice(1)) {
      const restored = await restoreWithZkops(whole(from), { rules: FAITHFUL_RULES })
      expect({ from, wrong: restored.proof.firstMismatch }).toEqual({ from, wrong: null })
      const again = dump(restored)
      expect({ from, lines: withoutAclIds(again) }).toEqual({ from, lines: exact })
      if (restored.proof.ignored.noNode + restored.proof.ignored.nodeExists > 0) fuzzy.push(from)
    }

    const cases = [...starts.map(whole), ...points]
    const theirs = await restoreWithServer(version, cases)
    let ignored = 0
    for (const [i, one] of cases.entries()) {
      const ours = await restoreWithZkops(one, { rules })
      const found = dump(ours)
      ignored += ours.proof.ignored.noNode + ours.proof.ignored.nodeExists
      const wanted = theirs[i]!
      // The kill can truncate the newest snapshot. Both restores then start from the previous one.
      const loaded = ours.snapshot?.zxid ?? one.from!
      // 3.8.4 and 3.9.2 on refuse some of their own fuzzy snapshots
      if (/Failed to fetch acls/.test(wanted.failed ?? '')) {
        const next = zxids.find((zxid) => zxid > (wanted.reached! < 0n ? loaded : wanted.reached!))
        expect({ name: one.name, listMissingAt: ours.proof.listMissingAt }).toEqual({
          name: one.name,
          listMissingAt: next,
        })
        continue
      }
      expect({ name: one.name, failed: wanted.failed }).toEqual({ name: one.name, failed: null })
      expect({ name: one.name, lines: found.lines }).toEqual({ name: one.name, lines: wanted.lines })
      if (wanted.digest !== null) expect(found.digest).toBe(wanted.digest)
      // a fuzzy snapshot's own digest is compared first, at a zxid that may carry none itself
      const { firstMismatch, explained, snapshotDigest } = ours.proof
      // a server reports those too that turn out harmless
      const first = [firstMismatch, ...explained].flatMap((at) => at?.zxid ?? []).sort((a, b) => Number(a - b))[0]
      const own = ours.snapshot?.digest?.zxid
      const wrong = snapshotDigest === 'wrong' || (snapshotDigest === 'stale' && own! > loaded) ? own : first
      expect({ name: one.name, wrong }).toEqual({ name: one.name, wrong: wanted.mismatches[0] })
      if (i % 5 !== 0) continue
      const plain = await restoreWithZkops(one, { rules, kernel: createPlainTree() })
      expect({ ...dump(plain), name: one.name }).toEqual({ ...found, name: one.name })
      expect({ ...plain.proof, name: one.name }).toEqual({ ...ours.proof, name: one.name })
    }
    expect(ignored).toBeGreaterThan(0)
  },
  900_000,
)
