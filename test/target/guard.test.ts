/* Changes to members through an inventory that names no context. kubectl and the members are mocks. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { zkopsProcess } from '../helpers/cli/run.ts'
import { fakeHosts } from '../helpers/mocks/fake-hosts.ts'

const KUBECTL = `#!/bin/sh
for last; do :; done
case " $* " in
*" view "*) echo '{"current-context":"'$CONTEXT'","contexts":[{"name":"'$CONTEXT'","context":{}}],"clusters":[{"cluster":{"server":"https://'$CONTEXT'"}}]}' ;;
*" exec "*) exec sh -c "$last" ;;
*) exit 1 ;;
esac
`

/** The inventory is first used in the context "a". */
async function usedInventory() {
  const hosts = await fakeHosts()
  const { inventory } = hosts.ensemble
  writeFileSync(join(hosts.dir, 'kubectl'), KUBECTL)
  chmodSync(join(hosts.dir, 'kubectl'), 0o755)
  const { prod } = parse(readFileSync(inventory, 'utf8')).ensembles
  const fields = { exec: 'kubectl exec -i prod-{ordinal} -- sh -c {command}', via: 'exec' }
  writeFileSync(inventory, stringify({ ensembles: { prod: { ...prod, ...fields } } }))
  const runIn = async (context: string, line: string) => {
    const args = [...line.split(' '), '--inventory', inventory, '--timeout', '60s', '--json']
    return JSON.parse((await zkopsProcess(args, { cwd: hosts.dir, env: { CONTEXT: context } })).stdout)
  }
  await runIn('a', 'ensemble status')
  return { ...hosts, runIn }
}

const REFUSED = { code: 'refused.wrong-ensemble', why: expect.stringMatching(/context a.*context b/) }

test('a roll is refused in another context', async () => {
  await using hosts = await usedInventory()
  expect(await hosts.runIn('b', 'roll restart --execute')).toMatchObject({ outcome: 'refused', refused: REFUSED })
})

test('only an applied change makes an accepted context that of the inventory', { tags: ['slow'] }, async () => {
  await using hosts = await usedInventory()
  const refusalIn = async (context: string, flags = '') =>
    (await hosts.runIn(context, `roll restart --member 1 --dry-run${flags}`)).refused
  expect(await refusalIn('b', ' --accept wrong-ensemble')).toBeNull()
  expect([await refusalIn('a'), await refusalIn('b')]).toMatchObject([null, REFUSED])

  const roll = 'roll restart --member 1 --exec false --accept wrong-ensemble --execute'
  expect(await hosts.runIn('b', roll)).toMatchObject({ refused: null, outcome: 'stopped' })
  expect(await refusalIn('b')).toBeNull()
})
