/* The members are mocks, because a real server does not let a test write between two responses. */
import { expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'

/** A client creates 20 ephemerals whenever member 1 has answered srvr but not yet mntr. Member 3 lacks `lost` znodes. */
async function differences(command: string[], lost: number) {
  const start = (id: number) => {
    let round = 0
    const writesAt = (command: string) => 20 * (command === 'mntr' && id === 1 ? round + 1 : round)
    const words = () => {
      const zxid = `0x${(2 ** 32 + writesAt('srvr') + id).toString(16)}`
      return fakeResponses({ id, mode: id === 2 ? 'leader' : 'follower', zxid })
    }
    return fakeMember({
      kind: 'words',
      words: {
        conf: words().conf!,
        get srvr() {
          round++
          return words().srvr!
        },
        get mntr() {
          const count = 200 + writesAt('mntr') - (id === 3 ? lost : 0)
          return `zk_znode_count\t${count}\nzk_ephemerals_count\t${count - 5}\n`
        },
      },
    })
  }
  await using first = await start(1)
  await using second = await start(2)
  await using third = await start(3)
  const connect = [first, second, third].map(({ port }) => `127.0.0.1:${port}`).join(',')
  const { findings } = JSON.parse((await zkops([...command, '--connect', connect, '--json'])).stdout)
  return findings.map(({ code }) => code).filter((code) => /(znodes|ephemerals)-differ/.test(code))
}

test.each(['health check', 'ensemble status'])('%s does not report writes between two responses', async (command) => {
  expect(await differences(command.split(' '), 0)).toEqual([])
})

test.each(['health check', 'ensemble status'])('%s reports a member that lacks znodes', async (command) => {
  expect(await differences(command.split(' '), 100)).toContain('health.znodes-differ')
})
