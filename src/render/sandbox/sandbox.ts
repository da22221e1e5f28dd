import { acceptsWrites } from '../../net/observe/model.ts'
import type { SandboxDownResult, SandboxList, SandboxStatus, VersionsResult } from '../../operations/sandbox/sandbox.ts'
import type { Style } from '../common/style.ts'
import { tableText } from '../common/table.ts'
import { colorByState } from '../ensemble/status.ts'

/** Prints a sandbox's servers, and how to connect to it and shut it down. */
export function sandboxText(status: SandboxStatus, style: Style): string {
  const rows = status.servers.map(({ id, role, state, pid, clientPort, adminPort, logDir }) => [
    `server.${id}`,
    role,
    state,
    pid === null ? '-' : String(pid),
    String(clientPort),
    adminPort === null ? '-' : String(adminPort),
    logDir,
  ])
  const head = ['server', 'role', 'state', 'pid', 'client', 'admin', 'transaction logs']
  const paint = (text: string, column: number) => (head[column] === 'state' ? colorByState(text, text, style) : text)
  return [
    `${style.color.bold(status.name)}: ZooKeeper ${status.zookeeper} in ${status.dir}\n`,
    tableText(head, rows, style, paint),
    `connect   ${status.connect}\n`,
    status.static
      ? `password  ${status.passwordFile} (for the superuser that reconfig enable creates)\n`
      : `superuser super, password in ${status.passwordFile}\n`,
    `stop      zkops sandbox down ${status.name}\n`,
  ].join('')
}

export function sandboxListText({ sandboxes }: SandboxList, style: Style): string {
  if (sandboxes.length === 0) return 'No sandbox exists. Create one with "zkops sandbox up".\n'
  const rows = sandboxes.map(({ name, zookeeper, servers, connect }) => [
    name,
    zookeeper,
    `${servers.filter(({ state }) => acceptsWrites(state)).length} of ${servers.length} serving`,
    connect,
  ])
  return tableText(['name', 'zookeeper', 'servers', 'connect'], rows, style)
}

export function versionsText({ versions }: VersionsResult, style: Style): string {
  if (versions.length === 0) return 'No ZooKeeper release is installed. Download one with "zkops sandbox install".\n'
  const rows = versions.map(({ version, source, location }) => [version, source, location])
  return tableText(['version', 'source', 'location'], rows, style)
}

export function sandboxDownText({ name, dir, kept }: SandboxDownResult): string {
  return kept ? `${name} was stopped; its files remain in ${dir}\n` : `${name} was stopped and removed\n`
}
