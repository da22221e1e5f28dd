import { expect, test } from 'vitest'
import { baseOfConnect } from '../../../src/config/inventory/build-target.ts'
import { withCheckFlags } from '../../../src/operations/config/generate/extras/check-flags.ts'
import type { ExtraInputs } from '../../../src/operations/config/generate/extras/extra.ts'
import type { NewFile } from '../../../src/operations/config/generate/files.ts'
import { parseHostAddress } from '../../../src/support/host-address.ts'

test.each([
  ['kubectl://zk-0', 'kubectl://zk-0'],
  ['kubectl://zk-0?context=eu&container=zk', "'kubectl://zk-0?context=eu&container=zk'"],
])('a job gets the address %s as it was typed', (typed, word) => {
  const address = parseHostAddress('kubectl://default/zk-0?context=eu')
  const source = { kind: 'host', address, typedAddress: parseHostAddress(typed) }
  const inventory = { ...baseOfConnect({ addresses: [], chroot: null }), source }
  const file = { name: 'cron/zkops-health', text: 'zkops health check --connect zk1:2181 --changes' } as NewFile
  const { text } = withCheckFlags(file, { inventory, name: 'zk', members: [] } as unknown as ExtraInputs)
  expect(text).toBe(`zkops health check --connect ${word} --changes`)
})
