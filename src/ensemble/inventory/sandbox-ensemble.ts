import { type InventoryEnsemble, inventoryEnsemble } from '../../config/inventory/inventory.ts'
import { passwordFile, serverFiles } from '../../sandbox/files.ts'
import { listSandboxes, type SandboxSpec, type ServerSpec, stateFile } from '../../sandbox/state.ts'

/** Describes a sandbox and its superuser as an inventory entry. Undefined if no sandbox has this name. */
export async function sandboxEnsemble(
  name: string,
): Promise<{ readonly file: string; readonly ensemble: InventoryEnsemble } | undefined> {
  const spec = (await listSandboxes()).find((sandbox) => sandbox.name === name)
  if (spec === undefined) return undefined
  const servers = spec.servers.map((server) => inventoryServer(spec, server))
  const auth = { user: 'super', passwordFile: passwordFile(spec) }
  return { file: stateFile(name), ensemble: inventoryEnsemble(name, { zookeeper: spec.zookeeper, servers, auth }) }
}

function inventoryServer(spec: SandboxSpec, server: ServerSpec) {
  const { id, clientPort, adminPort, quorumPort, electionPort } = server
  const { config, dataDir, logDir } = serverFiles(spec, server)
  const role: 'observer' | 'participant' = server.role === 'observer' ? 'observer' : 'participant'
  const ports = { quorum: quorumPort, election: electionPort, client: clientPort, admin: adminPort }
  return { id, host: '127.0.0.1', role, ports, config, dataDir, dataLogDir: logDir }
}
