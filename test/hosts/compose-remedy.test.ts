/* The advice for a container of Compose that does not start, on mock inspections. */
import { expect, test } from 'vitest'
import { recreationAdvice } from '../../src/hosts/compose-remedy.ts'
import { containerOf } from '../../src/net/platform/container.ts'

const exec = 'docker exec zk-zoo1-1'
const container = containerOf({ id: 1, host: 'zoo1', zone: null, dataDir: null, dataLogDir: null, config: null, exec })!
const Labels = { 'com.docker.compose.service': 'zoo1', 'com.docker.compose.project.config_files': '/zk/compose.yaml' }
const SERVICE = { recreate: 'up zoo1', hasNewImage: false, changedVariables: [] }
const CORRECTED = { ...SERVICE, changedVariables: ['ZOO_TICK_TIME'] }

test.each([
  ['an unchanged file', ['/data'], SERVICE, /service zoo1 of \/zk\/compose\.yaml.*"up zoo1"$/],
  ['a corrected file', ['/data'], CORRECTED, /ZOO_TICK_TIME in \/zk\/compose\.yaml.*"up zoo1"$/],
  ['an unreadable file', ['/data'], undefined, /compose\.yaml.*"docker compose up --detach --no-deps zoo1"/],
  ['a mounted zoo.cfg', ['/data', '/conf'], SERVICE, undefined],
  ['data outside of volumes', [], CORRECTED, undefined],
  ['another data volume', ['/data'], { ...CORRECTED, replacedMounts: ['/data'] }, undefined],
])('the advice for %s', (_, mounts, service, expected) => {
  const inspected = { Config: { Labels }, Mounts: mounts.map((Destination) => ({ Destination })) }
  const advice = recreationAdvice({ container, inspected }, service, { config: '/conf/zoo.cfg', dataPaths: ['/data'] })
  expect(advice).toEqual(expected && expect.stringMatching(expected))
})
