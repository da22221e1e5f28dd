import { expect, test } from 'vitest'
import { isSecretPath } from '../../../src/formats/payload/secret-path.ts'
import { secretIn } from '../../../src/formats/payload/secrets.ts'
import { text } from '../../helpers/builders/log.ts'

test.each([
  ['/config/users/alice', '{"version":1,"config":{"SCRAM-SHA-512":"salt=…"}}', 'Kafka'],
  ['/kafka/prod/config/brokers/<default>', '{"config":{"listener.name.a.ssl.key.password":"…"}}', 'Kafka'],
  ['/delegation_token/tokens/x', '{"version":3,"tokenId":"x"}', 'Kafka'],
  ['/solr/security.json', '{"authentication":{"credentials":{"solr":"hash salt"}}}', 'Solr'],
  ['/rmstore/ZKRMStateRoot/RMDTSecretManagerRoot/RMDTMasterKeysRoot/DelegationKey_1', '\0', 'YARN'],
  ['/rmstore/ZKRMStateRoot/AMRMTokenSecretManagerRoot', '\0', 'YARN'],
  ['/rmstore/ZKRMStateRoot/ProxyCARoot/caPrivateKey', '0', 'YARN'],
  ['/ledgers/00/0000/L0001', 'BookieMetadataFormatVersion\t3\n…', 'BookKeeper'],
  ['/rmstore/ZKRMStateRoot/RMAppRoot/HIERARCHIES/2/application_1_00/01/appattempt_1_0001_000001', '\0', 'YARN'],
  ['/zkdtsm/ZKDTSMRoot/ZKDTSMMasterKeyRoot/DK_1', '\0', 'Hadoop'],
  ['/zkdtsm/ZKDTSMRoot/ZKDTSMTokensRoot/DT_1', '\0', 'Hadoop'],
  ['/tokenauth/keys/7', '\0', 'HBase'],
  ['/00/0000/L0001', 'BookieMetadataFormatVersion\t3\n…', 'BookKeeper'],
  ['/L0000000001', 'BookieMetadataFormatVersion\t2\n…', 'BookKeeper'],
  ['/credentials/topology-1', '\r\0\u0001', 'Storm'],
  ['/admin/clusters/b', '{"authenticationParameters":"token:abc"}', 'Pulsar'],
  ['/admin/policies/t/n', '{"offload_policies":{"s3ManagedLedgerOffloadCredentialSecret":"abc"}}', 'Pulsar'],
  ['/any/queue/query-0000000007', "version: 1\nquery: CREATE USER u IDENTIFIED BY \\'abc\\'\n", 'ClickHouse'],
  ['/configs/books/data-config.xml', '<dataSource user="u" password="abc"/>', 'Solr'],
  ['/storm/credentials/topology-1', 'x', 'Storm'],
  ['/storm/secretkeys/NIMBUS/topology-1/0', 'x', 'Storm'],
])('%s is a secret', (path, data, application) => {
  for (let length = 0; length < 20; length++) {
    const chroot = '/config/ledger/storms'.slice(0, length)
    expect(secretIn(text(chroot + path), text(data)), chroot).toContain(application)
  }
})

test.each([
  ['/config/users/alice', '{"version":1,"config":{"producer_byte_rate":"1024"}}'],
  ['/config/brokers/1', '{"config":{"log.cleaner.threads":"2"}}'],
  ['/config/topics/passwords', 'SCRAM-'],
  ['/myconfig/users/alice', 'SCRAM-'],
  ['/ledgers/LAYOUT', '2\norg.apache.bookkeeper.meta.HierarchicalLedgerManagerFactory:1'],
  ['/app/L0001', 'a label'],
  ['/app/credentials/provider', 'ldap'],
  ['/security.json', ''],
  ['', 'x'],
])('%s with %j is not a secret', (path, data) => {
  expect(secretIn(text(path), text(data))).toBeUndefined()
})

test('null is not a secret, and bytes around a path are ignored', () => {
  const path = text('/security.json')
  expect([secretIn(null, path), secretIn(path, null)]).toEqual([undefined, undefined])
  expect([isSecretPath(path, 0, 14), isSecretPath(path, 0, 13), isSecretPath(path, 1, 14)]).toEqual([
    true,
    false,
    false,
  ])
})
