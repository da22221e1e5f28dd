/* The snapshot command of the AdminServer (3.9 and later). It provides one snapshot and no logs. */
import { makeSnapshotName } from '../../../datadir/names.ts'
import { type AdminSettings, overHttpOrHttps } from '../../../net/admin/admin-access.ts'
import { type AdminSnapshotOptions, adminSnapshot } from '../../../net/admin/admin-snapshot.ts'
import type { Endpoint } from '../../../net/exchange.ts'
import { hostPort } from '../../../support/host-port.ts'
import { Scratch } from './scratch.ts'
import type { Listing, Source } from './source.ts'

/** Downloads the snapshot immediately. Throws `server.*`. */
export async function adminSource(
  address: Endpoint,
  access: AdminSettings,
  options: AdminSnapshotOptions,
): Promise<Source> {
  const scratch = new Scratch()
  let zxid = 0n
  const file = await scratch.write('snapshot', async (write) => {
    zxid = await overHttpOrHttps(access, (tls) => adminSnapshot({ ...address, tls }, write, options))
  })
  const listing: Listing = {
    logs: [],
    snapshots: [{ kind: 'snapshot', name: makeSnapshotName(zxid), zxid }],
    currentEpoch: null,
    acceptedEpoch: null,
    marker: undefined,
    findings: [],
  }
  return {
    label: hostPort(address),
    isServing: true,
    list: async () => listing,
    open: async () => file,
    isRunning: async () => true,
    close: () => scratch.remove(),
  }
}
