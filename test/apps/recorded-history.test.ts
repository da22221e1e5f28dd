/* zkops inspect --history on real applications: the events up to a zxid must add up to what the application answered then. */
import { expect, test } from 'vitest'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { recordings } from '../helpers/fixtures/applications.ts'

interface Event {
  readonly zxid: string
  readonly path: string
  readonly role: string
  readonly event: string
  readonly who: string
  readonly session: string | null
  readonly cause: string | null
  readonly by: string | null
  readonly previous: string | null
  readonly vacantMs: number | null
}

type Server = { readonly host: string; readonly port: number; readonly startCode: number }
type Participant = { readonly session: string }

/** The fields of all answers; each subcommand has some of them. */
interface Answer {
  readonly path: string
  readonly holders: readonly Participant[]
  readonly leader: Participant
  readonly instances: readonly { readonly id: string }[]
  readonly controller: number
  readonly brokers: readonly { readonly id: number }[]
  readonly master: Server
  readonly regionServers: readonly Server[]
  readonly active: { readonly id: string } | null
}

const RECORDINGS = recordings()
const serverName = ({ host, port, startCode }: Server): string => `${host},${port},${startCode}`
const active = ({ active }: Answer): readonly string[] => (active === null ? [] : [active.id])

/** Who has each role according to an answer: the session of a contender, otherwise the name. */
const OCCUPANTS: Readonly<Record<string, (answer: Answer) => readonly (string | number)[]>> = {
  'locks holder': ({ holders }) => holders.map(({ session }) => session),
  'elections leader': ({ leader }) => [leader.session],
  'services instance': ({ instances }) => instances.map(({ id }) => id),
  'kafka controller': ({ controller }) => [controller],
  'kafka broker': ({ brokers }) => brokers.map(({ id }) => id),
  'hbase master': ({ master }) => [serverName(master)],
  'hbase region-server': ({ regionServers }) => regionServers.map(serverName),
  'hdfs active': active,
  'yarn active': active,
}

async function eventsOf(application: string, command: string): Promise<readonly Event[]> {
  const { stdout } = await zkopsInProcess([
    'inspect',
    command,
    RECORDINGS[application]!.directory,
    '--history',
    '--json',
  ])
  return JSON.parse(stdout).history.events
}

function occupantsAt(events: readonly Event[], at: string): readonly string[] {
  const occupants: string[] = []
  for (const { zxid, path, role, event, who, session } of events) {
    if (BigInt(zxid) > BigInt(at) || event === 'gave-up') continue
    const occupant = `${path} ${role === 'holder' || role === 'leader' ? session : who.split(' ')[0]}`
    if (['acquired', 'elected', 'joined'].includes(event)) occupants.push(occupant)
    else expect(occupants.splice(occupants.indexOf(occupant), 1)).toEqual([occupant])
  }
  return occupants.toSorted()
}

test.each([
  ['curator', 'locks', 'holder'],
  ['curator', 'elections', 'leader'],
  ['curator', 'services', 'instance'],
  ['kazoo', 'locks', 'holder'],
  ['kafka', 'kafka', 'controller'],
  ['kafka', 'kafka', 'broker'],
  ['kafka-migration', 'kafka', 'controller'],
  ['hbase', 'hbase', 'master'],
  ['hbase', 'hbase', 'region-server'],
  ['hdfs', 'hdfs', 'active'],
  ['yarn', 'yarn', 'active'],
])('%s: the history of %s names each %s', { tags: ['slow'] }, async (application, command, role) => {
  const events = (await eventsOf(application, command)).filter((event) => event.role === role)
  for (const { name, at, results } of RECORDINGS[application]!.moments) {
    const answers = Object.values(results[command]!).flat() as unknown as readonly Answer[]
    const expected = answers.flatMap((one) => OCCUPANTS[`${command} ${role}`]!(one).map((who) => `${one.path} ${who}`))
    expect(occupantsAt(events, at), name).toEqual(expected.toSorted())
  }
})

test('a mutex is released, lost with its session, and broken by another client', async () => {
  const events = await eventsOf('curator', 'locks')
  const sessionOf = (address: string) => events.find(({ who }) => who === address)!.session
  expect(events.filter(({ path, event }) => path === '/billing/locks/invoice' && event !== 'acquired')).toMatchObject([
    { event: 'released', who: '192.0.2.10', cause: 'released', by: null },
    { event: 'released', who: '192.0.2.15', cause: 'session-closed', by: null },
    { event: 'broken', who: '192.0.2.13', by: sessionOf('192.0.2.14') },
  ])
})

test('the time without an active NameNode includes the fencing', { tags: ['slow'] }, async () => {
  const failover = (await eventsOf('hdfs', 'hdfs')).find(({ who }) => who === 'west')!
  expect(failover).toMatchObject({ event: 'elected', previous: 'east', cause: 'session-closed' })
  // The driver spent at least 1.5 seconds in each of the two states.
  expect(failover.vacantMs).toBeGreaterThanOrEqual(3000)
})
