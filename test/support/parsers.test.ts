import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseTreePointInTime } from '../../src/cli/flags/tree.ts'
import { parseConnect } from '../../src/config/inventory/connect.ts'
import { isNewerLine, nearestRelease, releaseOf } from '../../src/config/release.ts'
import { parseDurationMs } from '../../src/support/duration.ts'
import { hostPort } from '../../src/support/host-port.ts'
import { parseId } from '../../src/support/id64.ts'
import { pathGlob } from '../../src/support/path-glob.ts'
import { exactSizeText, parseSizeBytes } from '../../src/support/size.ts'
import { isoTime, parseTime } from '../../src/support/time.ts'
import { parseTimeZone } from '../../src/support/time-zone.ts'
import { compareVersions, versionOf } from '../../src/support/version.ts'
import { checkPath, parsePathGlob, parseZnodePath } from '../../src/support/znode-path.ts'

const RUNS = { seed: 2181, numRuns: 300 }

const paths = fc.array(fc.stringMatching(/^[a-zé_-]{1,6}$/), { minLength: 1 }).map((names) => `/${names.join('/')}`)
const instants = fc.integer({ min: Date.UTC(2002, 0), max: Date.UTC(2037, 0) })

describe('ids', () => {
  test('hexadecimal, unsigned and signed spellings agree', async () => {
    await fc.assert(
      fc.property(fc.bigInt(0n, 2n ** 64n - 1n), (value) => {
        expect(parseId(`0x${value.toString(16)}`, 'zxid')).toEqual({ value })
        expect(parseId(` ${value}\n`, 'zxid').value).toBe(value)
        expect(parseId(String(BigInt.asIntN(64, value)), 'session id').value).toBe(value)
      }),
      RUNS,
    )
  })

  test('a zxid copied from a file name always gets its hexadecimal value as an alternative or a hint', async () => {
    await fc.assert(
      fc.property(fc.stringMatching(/^[1-9]\d{0,14}[\da-f]$/), (name) => {
        const parse = () => parseTreePointInTime(name, Date.UTC(2026, 0))
        if (/\d$/.test(name) || (name.endsWith('d') && Number.parseInt(name, 10) <= 20_454)) {
          expect(parse().hexReading).toBe(BigInt(`0x${name}`))
        } else expect(parse).toThrow(expect.objectContaining({ hint: expect.stringContaining(`0x${name}`) }))
      }),
      RUNS,
    )
  })
})

describe('times', () => {
  test('every format of an instant gives that instant', async () => {
    await fc.assert(
      fc.property(instants, (ms) => {
        const date = new Date(ms)
        const log4j = date.toISOString().replace('T', ' ').replace('.', ',').slice(0, -1)
        for (const text of [date.toISOString(), log4j, `${log4j} UTC`, `${ms}`])
          expect(parseTime(text, 0).timeMs).toBe(ms)
        expect(parseTime(date.toUTCString(), 0).timeMs).toBe(ms - (ms % 1000))
      }),
      RUNS,
    )
  })

  test.each(['America/New_York', 'Asia/Kathmandu', 'Australia/Lord_Howe', 'CET'])(
    'clock readings in %s',
    async (timeZone) => {
      const clock = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' })
      const zone = parseTimeZone(timeZone)
      await fc.assert(
        fc.property(instants, (ms) => {
          const text = clock.format(ms)
          fc.pre([-60, -30, 30, 60].every((minutes) => clock.format(ms + minutes * 60_000) !== text))
          expect(parseTime(text, 0, zone)).toEqual({ timeMs: ms - (ms % 1000) })
        }),
        RUNS,
      )
    },
  )

  test('a date is accepted only if it is in the calendar', async () => {
    await fc.assert(
      fc.property(fc.tuple(fc.integer({ min: 1990, max: 2110 }), fc.nat(13), fc.nat(32)), ([year, month, day]) => {
        const exists = month >= 1 && month <= 12 && day >= 1 && day <= new Date(Date.UTC(year, month, 0)).getUTCDate()
        const parse = () => parseTime(`${year}-${month}-${day}`, 0).timeMs
        if (exists) expect(parse()).toBe(Date.UTC(year, month - 1, day))
        else expect(parse).toThrow('does not exist')
      }),
      RUNS,
    )
  })

  test.each([
    ['2026-03-29 02:30 Europe/Berlin', 'skips this time'],
    ['2026-10-25 02:30 Europe/Berlin', '2026-10-25T00:30:00.000Z or 2026-10-25T01:30:00.000Z'],
    ['Tue Nov 24 13:22:58 CST 2026', 'CST is ambiguous'],
    ['2026-11-24 13:22 +25:00', 'unknown time zone'],
    ['01/02/2026', 'order of day and month'],
  ])('%s is refused with its cause', (text, cause) => expect(() => parseTime(text, 0)).toThrow(cause))

  test('a default zone resolves an ambiguous abbreviation but does not override an offset', () => {
    const zone = parseTimeZone('Asia/Shanghai')
    for (const text of ['Tue Nov 24 21:22:58 CST 2026', '2026-11-24T13:22:58Z']) {
      expect(isoTime(parseTime(text, 0, zone).timeMs)).toBe('2026-11-24T13:22:58.000Z')
    }
    expect(() => parseTimeZone('IST')).toThrow('ambiguous')
  })
})

test('a duration is the sum of its parts', async () => {
  await fc.assert(
    fc.property(
      fc.tuple(fc.nat(999), fc.nat(99), fc.nat(99), fc.nat(999), fc.constantFrom('', ' ')),
      ([d, h, m, ms, gap]) => {
        expect(parseDurationMs([d, 'd', h, 'h', m, 'm', ms, 'ms'].join(gap))).toBe(
          ((d * 24 + h) * 60 + m) * 60_000 + ms,
        )
      },
    ),
    RUNS,
  )
})

test('sizes follow their unit and survive formatting', async () => {
  await fc.assert(
    fc.property(fc.tuple(fc.nat(8000), fc.nat(3)), ([amount, i]) => {
      const bytes = amount * 1024 ** (i + 1)
      const spellings = [`${amount}${'kmgt'[i]}`, `${amount}${'KMGT'[i]}i`, `0x${bytes.toString(16)}`]
      for (const text of [...spellings, exactSizeText(bytes)]) expect(parseSizeBytes(text)).toBe(bytes)
      expect(parseSizeBytes(`${amount} ${'KMGT'[i]}B`)).toBe(amount * 1000 ** (i + 1))
    }),
    RUNS,
  )
})

test('a release keeps its numbers and its order with any suffix', async () => {
  const suffixes = fc.constantFrom('', '-SNAPSHOT', '-beta', '-cdh5.7.0--1', '.7.1.7.0-551', '-9316c2a, built on 2024')
  await fc.assert(
    fc.property(
      fc.tuple(
        fc.constantFrom('', 'v', 'zookeeper:', 'apache-zookeeper-', 'zookeeper.version='),
        fc.nat(12),
        fc.nat(20),
        suffixes,
      ),
      ([prefix, minor, patch, suffix]) => {
        const name = `3.${minor}.${patch}`
        const text = prefix + name + suffix
        expect(versionOf(text)).toMatchObject({ name, major: 3, minor, patch })
        expect(Math.sign(compareVersions(versionOf(text)!, versionOf('3.9.5')!))).toBe(
          Math.sign(minor * 100 + patch - 905),
        )
        expect(releaseOf(text)?.name).toBe(minor >= 4 && minor <= 10 ? name : undefined)
        expect(isNewerLine(text)).toBe(minor > 10)
        expect(nearestRelease(text)?.minor).toBe(minor < 4 ? undefined : Math.min(minor, 10))
      },
    ),
    RUNS,
  )
})

test('a release line may end in .x', () => {
  expect(versionOf('3.8.x')).toMatchObject({ name: '3.8', patch: null })
})

test('a time may be in the basic format of ISO 8601', () => {
  expect(parseTime('20261124T132258Z', 0)).toEqual({ timeMs: Date.parse('2026-11-24T13:22:58Z') })
  expect(parseTime('20261124T2122+0800', 0)).toEqual({ timeMs: Date.parse('2026-11-24T13:22:00Z') })
})

describe('connect strings', () => {
  test('addresses and chroot survive every spelling', { tags: ['slow'] }, async () => {
    const address = fc.record({ host: fc.oneof(fc.domain(), fc.ipV6()), port: fc.integer({ min: 1, max: 65_535 }) })
    const parts = [fc.constantFrom('', 'zk://'), fc.array(address, { minLength: 1 }), fc.constantFrom('', ',')] as const
    await fc.assert(
      fc.property(fc.tuple(...parts, fc.option(paths)), ([scheme, addresses, comma, chroot]) => {
        const text = scheme + addresses.map(hostPort).join(', ') + comma + (chroot ?? '')
        expect(parseConnect(text)).toEqual({ addresses, chroot })
      }),
      RUNS,
    )
  })

  test('a repeated chroot and credentials are refused', () => {
    expect(() => parseConnect('a:2181/kafka,b:2181/kafka')).toThrow('after the last host')
    expect(() => parseConnect('zk://user:hunter2@a:2181/mesos')).toThrow(/^(?!.*hunter2).*credentials/)
  })
})

test('paths and patterns lose a trailing slash and need a leading one', async () => {
  await fc.assert(
    fc.property(paths, (path) => {
      expect([parseZnodePath(path), parseZnodePath(`${path}/`)]).toEqual([path, path])
      expect(pathGlob(parsePathGlob(`${path}/`))(path)).toBe(true)
      for (const parse of [parseZnodePath, parsePathGlob]) expect(() => parse(path.slice(1))).toThrow('must start with')
      expect(() => checkPath(`${path}\r`)).toThrow('U+000D')
    }),
    RUNS,
  )
})

test.each<[string, (text: string) => unknown]>([
  ['session id', (text) => parseId(text, 'session id')],
  ['time', (text) => new Date(parseTime(text, 0).timeMs).toISOString()],
  ['point in time', (text) => parseTreePointInTime(text, 0)],
  ['time zone', parseTimeZone],
  ['duration', (text) => BigInt(parseDurationMs(text))],
  ['size', (text) => BigInt(parseSizeBytes(text))],
  ['connect string', parseConnect],
  ['znode path', parseZnodePath],
])('arbitrary text is a %s or a usage error', async (_, parse) => {
  const tokens = fc.constantFrom(...'-+.,:/@ dGT0', '0x', '9'.repeat(30), '2026-11-24', '13:22', 'constructor', '\0')
  await fc.assert(
    fc.property(fc.string({ unit: tokens, maxLength: 4 }), (text) => {
      try {
        parse(text)
      } catch (error) {
        expect(error).toMatchObject({ code: 'usage' })
      }
    }),
    RUNS,
  )
})
