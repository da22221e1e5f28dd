import { expect, test } from 'vitest'
import { proposedName } from '../../../src/operations/config/inventory/proposed-name.ts'
import { parseHostAddress } from '../../../src/support/host-address.ts'

test.each([
  ['ssh://ops@prod-zk01.example.org', 'prod-zk'],
  ['kubectl://data/kafka-zookeeper-2', 'kafka-zookeeper'],
  ['docker://shop_zoo1_1', 'shop_zoo'],
  ['local://', 'solr'],
  ['ssh://10.0.0.1', undefined],
  ['ssh://[fd00::1]', undefined],
  ['ssh://localhost', undefined],
])('%s is saved as %s', (address, name) => {
  expect(proposedName(parseHostAddress(address), 'solr-3')).toBe(name)
})
