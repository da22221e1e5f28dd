/* Runs a history of steps on the model and on zkops. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { vi } from 'vitest'
import { Claims, type Tally } from './claims.ts'
import { Ensemble, World } from './ensemble.ts'
import { interleave } from './memory-store.ts'
import { Operator } from './operator.ts'
import { Disk, EMPTY_VOLUME } from './volume.ts'

/** How often each step is generated. */
const ORDINARY = {
  write: 14,
  snapshot: 3,
  purge: 2,
  elect: 2,
  leave: 2,
  join: 3,
  discard: 2,
  wipe: 1,
  wait: 2,
  clock: 1,
  create: 5,
  archive: 6,
  'snapshot only': 1,
  killed: 2,
  together: 2,
  expire: 1,
} as const
export const STEP_WEIGHTS = {
  ...ORDINARY,
  copy: 2,
  'roll back': 4,
  'roll back one': 1,
  restore: 1,
  edit: 1,
  drift: 1,
  clone: 1,
  'clone create': 2,
} as const

/** The kind, a member, and a number that selects the variant. */
export type Step = readonly [keyof typeof STEP_WEIGHTS, number, number]

export interface History {
  readonly standalone: boolean
  readonly digests: boolean
  readonly observer?: boolean
  /** Leaves out rollbacks, restores, edits, clones and digest mismatches. */
  readonly ordinary?: boolean
  readonly steps: readonly Step[]
}

const SKEWS_MS = [0, 8 * 3_600_000, -3_600_003]

export const newTally = (): Tally => ({ histories: 0, rewound: 0, cloned: 0, backups: 0, restores: 0, refusals: 0 })

/** Throws for a false claim. The caller fakes `Date`, and replaces the object store with `memoryStore`. */
export async function runHistory(history: History, tally: Tally = newTally()): Promise<void> {
  const root = mkdtempSync(join(tmpdir(), 'zkops-model-'))
  const run = new Run(history, root, tally)
  try {
    for (const step of history.steps) if (!history.ordinary || step[0] in ORDINARY) await run.step(step)
    vi.setSystemTime((run.world.nowMs += 100))
    await run.claims.check()
  } finally {
    await run.operator.stopArchivers()
    rmSync(root, { recursive: true })
  }
}

class Run {
  readonly world = new World()
  readonly operator: Operator
  readonly claims: Claims
  readonly #ensemble: Ensemble
  #clone: Ensemble | undefined
  readonly #digests: boolean
  readonly #disks: Readonly<Record<'own' | 'clone', readonly Disk[]>>
  readonly #admin: Disk

  constructor({ standalone, digests, observer }: History, root: string, tally: Tally) {
    const disks = (name: string) =>
      [1, 2, 3, 4].map((id) => new Disk(join(root, name + id), digests, standalone ? undefined : id))
    this.operator = new Operator(root)
    this.#ensemble = new Ensemble(this.world, standalone ? 1 : observer ? 4 : 3)
    this.#digests = digests
    this.#disks = { own: disks('zk'), clone: disks('clone') }
    this.#admin = new Disk(join(root, 'admin'), digests)
    this.claims = new Claims(this.#ensemble, this.operator, tally)
  }

  async step([kind, anyMember, n]: Step): Promise<void> {
    const [ensemble, { claims, world }] = [this.#ensemble, this]
    const member = anyMember % ensemble.volumes.length
    const either = n % 2 === 0 ? 'create' : 'archive'
    claims.vary(n + anyMember)
    vi.setSystemTime((world.nowMs += 100))
    const write = (count: number): void => {
      for (let i = 0; i < count; i++) ensemble.write(n + i * (anyMember + 1))
    }
    const actions: Record<Step[0], () => unknown> = {
      write: () => write(anyMember + 1),
      snapshot: () => ensemble.snapshot(member, n % 2 === 1),
      purge: () => {
        for (let i = 0; i < n % 5; i++) {
          write(1)
          ensemble.snapshot(member, false)
        }
        ensemble.purge(member)
      },
      elect: () => ensemble.elect(),
      leave: () => ensemble.leave(member),
      join: () => [...ensemble.volumes.keys()].map((one) => ensemble.join(one, n % 2 === 1)),
      discard: () => ensemble.discard(member, n),
      wipe: () => ensemble.wipe(member),
      wait: () => (world.nowMs += 240_000),
      clock: () => (ensemble.skewMs = SKEWS_MS[n % 3]!) !== 0 && claims.note('clock'),
      copy: () => ensemble.copyVolumes(),
      'roll back': () => claims.rewind(() => ensemble.rollBack(n % 3 === 1 ? member : undefined)),
      'roll back one': () => claims.note('old member', () => ensemble.rollBackMember(member)),
      edit: () => claims.rewind(() => ensemble.edit(n % 2 === 1)),
      drift: () => this.#digests && claims.note('drift', () => ensemble.drift()),
      clone: () => (this.#clone ??= ensemble.clone(n % 2 === 1)),
      'clone create': () => {
        this.#clone ??= ensemble.clone(false)
        this.#clone.write(n)
        return this.#backUp(either, member, this.#clone)
      },
      create: () => this.#backUp('create', member),
      archive: () => this.#backUp('archive', member),
      'snapshot only': () => this.#backUpSnapshot(member),
      killed: () => this.#backUp(either, member, ensemble, n >> 1),
      together: () => {
        this.#clone?.write(n)
        const other = (member + 1) % ensemble.volumes.length
        const isAlone = this.#clone === undefined && other === member
        const first = () => this.#backUp(either, member)
        return isAlone ? first() : interleave(first, () => this.#backUp(either, other, this.#clone), (n >> 1) % 3)
      },
      expire: () => claims.expire(1 + anyMember * 4000, n < 6 ? undefined : n - 6),
      restore: () => claims.restore(n),
    }
    await actions[kind]()
  }

  async #backUp(
    kind: 'create' | 'archive',
    member: number,
    ensemble = this.#ensemble,
    writesLeft?: number,
  ): Promise<void> {
    const isClone = ensemble !== this.#ensemble
    const volume = ensemble.volumes[member]!
    const directory = this.#disks[isClone ? 'clone' : 'own'][member]!.write(volume)
    if (isClone) this.claims.note('clone')
    vi.setSystemTime(this.world.nowMs)
    const failure = await this.operator[kind](directory, writesLeft)
    this.claims.backedUp({ directory, member, volume }, failure, !isClone && ensemble.serving.includes(member))
  }

  /** A snapshot without logs, as the AdminServer provides it. */
  async #backUpSnapshot(member: number): Promise<void> {
    const { volumes, serving } = this.#ensemble
    if (!serving.includes(member)) return
    const { head } = volumes[member]!
    const volume = { ...EMPTY_VOLUME, head, snapshots: [{ zxid: head.zxid, point: head, writtenMs: this.world.nowMs }] }
    const directory = this.#admin.write(volume)
    const failure = await this.operator.create(directory)
    this.claims.backedUp(
      { directory, member: -1, volume: { ...volume, epoch: Number(head.zxid >> 32n) } },
      failure,
      true,
    )
  }
}
