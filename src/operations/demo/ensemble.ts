/*
 * The part of the demo that uses a real ensemble in its own sandbox. The ensemble is started, written to, restarted
 * without downtime and extended to four members. One member's log is then corrupted, diagnosed by the doctor and
 * repaired from the other members' records, and the member rejoins. The sandbox is always removed.
 */

import { open } from 'node:fs/promises'
import type { SandboxServer, SandboxStatus } from '../../sandbox/observe.ts'
import { showFiles } from './samples.ts'
import { type Guide, runZkops, zkopsOutput } from './steps.ts'

/** The distance of the corrupted bytes from the end of their record. */
const DAMAGE_FROM_END = 30
const CONFIG = '/demo/config'

export async function showEnsemble(guide: Guide): Promise<void> {
  const { root, zkops } = guide
  const name = `demo-${process.pid}`
  try {
    await zkops('Start a real ensemble of three servers', 'sandbox', 'up', '--members', '3', '--name', name)
    await runScenario(guide, name)
  } catch (error) {
    // This must also run after an interruption or a timeout, so it gets no signal.
    await runZkops(root, ['sandbox', 'down', name], 'ignore')
    throw error
  }
  await zkops('Remove the sandbox', 'sandbox', 'down', name)
}

async function runScenario(guide: Guide, name: string): Promise<void> {
  const { zkops, exiting } = guide
  const ensemble = ['--ensemble', name]
  await exiting([0, 1], 'Show the leader and all members', 'status', ...ensemble)
  await zkops('Create a znode', 'create', CONFIG, '{"replicas":2}', '--parents', ...ensemble, '-y')
  await zkops('Change its value', 'set', CONFIG, '{"replicas":3}', ...ensemble, '-y')
  await zkops('Read it', 'get', CONFIG, ...ensemble)

  const roll = ['restart', '--all', ...ensemble, '--settle', '200ms', '-y']
  await zkops('Perform a rolling restart, leader last', ...roll)
  await zkops('Start a fourth server as a non-voter', 'sandbox', 'join', name)
  await zkops('Add it to the ensemble', 'reconfig', 'add', 'server.4', ...ensemble, '-y')
  await showFiles(guide)

  const { servers } = await statusOf(guide, name)
  const [broken, peer] = servers.filter(({ state }) => state === 'following') as [SandboxServer, SandboxServer]
  const id = String(broken.id)
  await zkops('Stop one follower', 'sandbox', 'stop', name, id)
  await corruptLog(guide, broken.logDir)
  const copy = ['--peer', peer.logDir]
  await exiting([1], 'Find the damage, and a peer with a copy', 'data', 'doctor', '--config', broken.config, ...copy)
  const patch = ['repair', broken.config, '--remedy', 'log.patch', ...copy]
  await zkops('Apply the first remedy, which loses no data', ...patch, '-y')

  await zkops('Show the history of a znode from the repaired log', 'log', 'history', CONFIG, broken.logDir)
  // Several elections without a write, as on a slow machine, cause a warning.
  await exiting([0, 1], 'Check the epoch files', 'epoch', 'check', broken.config)
  await zkops('Start the repaired server', 'sandbox', 'start', name, id)
  // An ensemble of four voters triggers a finding, and a slow machine may trigger others.
  await exiting([0, 1], 'Check health, as cron or monitoring would', 'health', ...ensemble)
}

async function statusOf({ root, signal }: Guide, name: string): Promise<SandboxStatus> {
  return JSON.parse(await zkopsOutput(root, ['sandbox', 'status', name, '--json'], signal)) as SandboxStatus
}

/** Corrupts a few bytes of the record that set the value, so that its checksum no longer matches. */
async function corruptLog({ root, signal, step }: Guide, logDir: string): Promise<void> {
  const records = ['log', 'dump', '--type', 'setData', '--path', CONFIG, '--format', 'jsonl', logDir]
  const [line] = (await zkopsOutput(root, records, signal)).split('\n', 1)
  const { file, offset, bytes }: { file: string; offset: number; bytes: number } = JSON.parse(line!)
  const position = offset + bytes - DAMAGE_FROM_END
  const title = 'Corrupt a few bytes of its log, as a failing disk would'
  await step(title, `printf OOPS | dd of=${file} bs=1 seek=${position} conv=notrunc`, async () => {
    const handle = await open(file, 'r+')
    await handle.write(Buffer.from('OOPS'), 0, 4, position).finally(() => handle.close())
    return 0
  })
}
